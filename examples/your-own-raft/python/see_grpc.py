"""gRPC interceptors that print the RPCs between Raft nodes for `raftarium see` (docs/guides/debug-your-own-raft.md)."""
import inspect
import grpc

METHODS = ("RequestVote", "AppendEntries", "InstallSnapshot")

class _Client:
    def __init__(self, see, peer):
        self.see, self.peer = see, peer

    def _send(self, details, request):
        """Prints a request, and returns call details that name its sender. Returns None for other RPCs."""
        method = details.method.decode() if isinstance(details.method, bytes) else details.method
        if not method.endswith(METHODS):
            return None
        self.see.sent(self.peer, request)
        return details._replace(metadata=(*(details.metadata or ()), ("see-node", str(self.see.node))))

class Client(_Client, grpc.UnaryUnaryClientInterceptor):
    def intercept_unary_unary(self, continuation, details, request):
        traced = self._send(details, request)
        call = continuation(traced or details, request)
        if traced:
            call.add_done_callback(lambda done: done.cancelled() or done.exception() or self.see.got(self.peer, done.result()))
        return call

class AioClient(_Client, grpc.aio.UnaryUnaryClientInterceptor):
    async def intercept_unary_unary(self, continuation, details, request):
        traced = self._send(details, request)
        call = await continuation(traced or details, request)
        if traced:
            self.see.got(self.peer, await call)
        return call

class _Server:
    def __init__(self, see):
        self.see = see

    def _wrap(self, handler, details):
        peer = dict(details.invocation_metadata or ()).get("see-node")
        if peer is None or handler is None:
            return handler

        def handle(request, context):
            self.see.got(peer, request)
            reply = handler.unary_unary(request, context)
            self.see.sent(peer, reply)
            return reply

        async def handle_async(request, context):
            self.see.got(peer, request)
            reply = await handler.unary_unary(request, context)
            self.see.sent(peer, reply)
            return reply

        wrapper = handle_async if inspect.iscoroutinefunction(handler.unary_unary) else handle
        return grpc.unary_unary_rpc_method_handler(wrapper, handler.request_deserializer, handler.response_serializer)

class Server(_Server, grpc.ServerInterceptor):
    def intercept_service(self, continuation, details):
        return self._wrap(continuation(details), details)

class AioServer(_Server, grpc.aio.ServerInterceptor):
    async def intercept_service(self, continuation, details):
        return self._wrap(await continuation(details), details)

/** Renders the outcome of asynchronous work. */
import { useEffect, useState } from "react";
import { messageOf } from "../commands/types.ts";

interface Result<Value> {
  readonly value?: Value;
  readonly problem?: string;
}

/** Runs `compute`, which must be memoized. The previous result stays until the next one is ready. */
export function useResult<Value>(compute: () => Value | Promise<Value>): Result<Value> {
  const [result, setResult] = useState<Result<Value>>({});
  useEffect(() => {
    let isCurrent = true;
    Promise.resolve()
      .then(compute)
      .then(
        (value) => isCurrent && setResult({ value }),
        (error: unknown) => isCurrent && setResult({ problem: messageOf(error) }),
      );
    return () => {
      isCurrent = false;
    };
  }, [compute]);
  return result;
}

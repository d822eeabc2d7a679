version: v2
clean: true
plugins:
  # A globally installed buf does not have node_modules/.bin on its PATH.
  - local: [node, node_modules/@bufbuild/protoc-gen-es/bin/protoc-gen-es]
    out: packages/protocol/src/gen
    # By default, buf starts the plugin once for each directory.
    strategy: all
    opt:
      - target=ts
      - import_extension=ts
      - erasable_syntax=true

# `npm run build` generates the stubs with the plugin in node_modules.
version: v2
clean: true
inputs:
  - directory: ../../proto
    types:
      - cerberus.score.v1.ScoreService
      - cerberus.score.v1.ProofService
plugins:
  - local: protoc-gen-es
    out: src/gen
    opt:
      - target=ts
      - import_extension=js

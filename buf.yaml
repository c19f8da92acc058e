# The protobuf schemas. Nothing here is fetched, so linting and generating need no network
# and no registry. Two schemas are others', unchanged, and not ours to lint:
# proto/buf/validate holds validate.proto, which ours import (github.com/bufbuild/protovalidate
# v1.2.2, Apache-2.0), and proto/onnx the format of the trained models that the importer reads
# (onnx-ml.proto of github.com/onnx/onnx v1.24.0, Apache-2.0).
version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  ignore:
    - proto/buf
    - proto/onnx
  disallow_comment_ignores: true
# proto/image.binpb has the schemas of the last release; `make record-release` writes it. Validation
# rules are compared by tools/internal/compat/rules.
breaking:
  use:
    - FILE
  ignore:
    - proto/buf
    - proto/onnx

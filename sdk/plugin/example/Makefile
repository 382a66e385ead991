# make builds the module; make test runs its cases, without a node.
NAME = enrich
EDGERELAY ?= edgerelay

# The module is always built, because only the compiler knows all of its sources.
.PHONY: $(NAME).wasm test

$(NAME).wasm:
	@command -v go >/dev/null || { echo "go is missing: install Go 1.27 or newer (https://go.dev/dl)" >&2; exit 1; }
	GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -trimpath -ldflags="-s -w" -o $@ .

test: $(NAME).wasm
	@command -v $(EDGERELAY) >/dev/null || { echo "edgerelay is not in PATH: make test EDGERELAY=/where/it/is/edgerelay" >&2; exit 1; }
	$(EDGERELAY) plugins test ./$(NAME).wasm --cases cases.json

# make builds the module with AssemblyScript of npm; make test runs its cases, without a node.
NAME = slack
EDGERELAY ?= edgerelay

# The module is always built, because only the compiler knows all of its sources.
.PHONY: $(NAME).wasm test

# A call's memory is gone after it, so nothing in it need be collected: --runtime stub.
$(NAME).wasm: | node_modules
	node_modules/.bin/asc index.ts -O3 --runtime stub -o $@

node_modules:
	@command -v npm >/dev/null || { echo "npm is missing: install Node.js" >&2; exit 1; }
	npm install

test: $(NAME).wasm
	@command -v $(EDGERELAY) >/dev/null || { echo "edgerelay is not in PATH: make test EDGERELAY=/where/it/is/edgerelay" >&2; exit 1; }
	$(EDGERELAY) plugins test ./$(NAME).wasm --cases cases.json

# make builds the module with clang and lld; make test runs its cases, without a node.
NAME = large_orders
SDK = ..
CLANG ?= $(firstword $(foreach version,clang $(addprefix clang-,22 21 20 19 18 17 16 15 14),$(shell command -v $(version))))
EDGERELAY ?= edgerelay

# The module is always built, because only the compiler knows all of its sources.
.PHONY: $(NAME).wasm test

$(NAME).wasm:
	@test -n "$(CLANG)" || { echo "clang is missing: install clang and lld (Debian: apt install clang lld)" >&2; exit 1; }
	@command -v "$$($(CLANG) --print-prog-name=wasm-ld)" >/dev/null || { echo "wasm-ld is missing: install lld (Debian: apt install lld)" >&2; exit 1; }
	$(CLANG) --target=wasm32 -mbulk-memory -nostdlib -Os -Wall -Wextra -I$(SDK) -Wl,--no-entry,--stack-first,--strip-debug -o $@ plugin.c

test: $(NAME).wasm
	@command -v $(EDGERELAY) >/dev/null || { echo "edgerelay is not in PATH: make test EDGERELAY=/where/it/is/edgerelay" >&2; exit 1; }
	$(EDGERELAY) plugins test ./$(NAME).wasm --cases cases.json

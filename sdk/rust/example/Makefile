# make builds the module with cargo; make test runs its cases, without a node.
NAME = redact
TARGET = wasm32-unknown-unknown
EDGERELAY ?= edgerelay

# The module is always built, because only the compiler knows all of its sources.
.PHONY: $(NAME).wasm test

# The stack that Rust takes by default, 1 MiB, is more than a plugin needs.
$(NAME).wasm:
	@command -v cargo >/dev/null || { echo "cargo is missing: install Rust 1.100 or newer (https://rustup.rs)" >&2; exit 1; }
	@test -d "$$(rustc --print target-libdir --target $(TARGET))" || rustup target add $(TARGET) || { echo "Rust's library for $(TARGET) is missing (rustup target add $(TARGET))" >&2; exit 1; }
	RUSTFLAGS="$$RUSTFLAGS -C link-arg=-zstack-size=65536" cargo build --release --target $(TARGET) --target-dir target
	cp target/$(TARGET)/release/plugin.wasm $@

test: $(NAME).wasm
	@command -v $(EDGERELAY) >/dev/null || { echo "edgerelay is not in PATH: make test EDGERELAY=/where/it/is/edgerelay" >&2; exit 1; }
	$(EDGERELAY) plugins test ./$(NAME).wasm --cases cases.json

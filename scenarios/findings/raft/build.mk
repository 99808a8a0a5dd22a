RAFTS := scenarios/findings/raft

.PHONY: findings-raft

findings-raft:  ## build the servers of docs/findings/raft.md; needs Go and Rust
	CGO_ENABLED=0 go build -C $(RAFTS) -trimpath -buildvcs=false -o build/ ./hashicorp ./seaweedfs
	cargo build --quiet --manifest-path $(RAFTS)/openraft/Cargo.toml --target-dir $(RAFTS)/build/cargo
	cp $(RAFTS)/build/cargo/debug/lists $(RAFTS)/build/openraft
	cargo build --quiet --manifest-path $(RAFTS)/raft-rs/Cargo.toml --target-dir $(RAFTS)/build/cargo
	cp $(RAFTS)/build/cargo/debug/raft-rs $(RAFTS)/build/

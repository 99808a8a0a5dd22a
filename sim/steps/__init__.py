"""The steps of a running system: requests, replies and file calls. Faults wait for them, and `sim crash` lists them."""

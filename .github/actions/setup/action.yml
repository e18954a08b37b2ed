name: Set up
description: Installs what .ci/run expects of a Debian machine, which is Node.js, Go and micromamba.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with: {node-version: "20.19"}
    - uses: actions/setup-go@v5
      with: {go-version-file: test/peers/go/go.mod, cache: false}
    - uses: mamba-org/setup-micromamba@v2
      with: {init-shell: none}
    # The checkout belongs to the runner's user, and the container runs as root.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash

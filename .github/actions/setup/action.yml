name: Set up
description: Installs what .ci/run expects of a Debian machine, which is Node.js, Go, Java, Maven and micromamba.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with: {node-version: "26"}
    - uses: actions/setup-go@v5
      with: {go-version-file: test/peers/go/go.mod, cache: false}
    - uses: mamba-org/setup-micromamba@v2
      with: {init-shell: none}
    - uses: actions/setup-java@v4
      with: {distribution: temurin, java-version: "25"}
    # Debian's Maven is too old.
    - run: |
        curl -fsS https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz | tar -xz -C /opt
        echo /opt/apache-maven-3.10.3/bin >>"$GITHUB_PATH"
      shell: bash
    # The checkout belongs to the runner's user, and the container runs as root.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash

# Builds and tests the release of a tag, and attaches it to a draft for a maintainer to publish.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The tests create network and mount namespaces.
    container: {image: "buildpack-deps:bookworm-scm", options: --privileged --init}
    steps:
      # The upgrade tests build earlier releases from the history.
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/setup
      - name: Check that the tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm audit --package-lock-only --audit-level=high
      - run: .ci/run system_packages arm64_emulator
      - run: npm run release
      - run: .ci/run old_glibc release_tests
      - uses: actions/upload-artifact@v4
        with: {name: release, path: release/, if-no-files-found: error}
  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: {name: release, path: release}
      - run: gh release create "$GITHUB_REF_NAME" release/* --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}

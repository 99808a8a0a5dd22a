# Runs .ci/run, as on any other machine. The scheduled run tests everything, and the others take a sample of the slowest tests.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: debian:12  # the tests use Debian's servers and its Chromium
      options: --privileged  # mmdebstrap mounts file systems while it builds the test images
    timeout-minutes: ${{ github.event_name == 'schedule' && 180 || 60 }}
    steps:
      - run: |
          apt-get update
          apt-get install --yes --no-install-recommends build-essential bzip2 ca-certificates curl git \
            maven openjdk-17-jdk-headless python3-dev python3-venv
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      - uses: actions/cache@v4
        with:
          path: |
            .more-servers
            ~/.cache/pip
          key: tools-${{ hashFiles('constraints.txt', 'scenarios/servers/install/**') }}
      - run: .ci/run ${{ github.event_name == 'schedule' && 'nightly' || '' }}

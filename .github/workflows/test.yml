# Runs .ci/run for every push and pull request, against a real swarm, in Electron and Chromium. The run fails if it
# cannot download Electron. nightly.yml runs the remaining tests.
name: test
on:
  push: { branches: [main] }
  pull_request:
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The lab needs root, network namespaces and a real disk, because overlay2 does not work on overlayfs.
    container:
      image: debian:12
      options: --privileged
      volumes: ['/mnt/lab:/var/tmp']
    steps:
      - name: Install Git and CA certificates
        env: { DEBIAN_FRONTEND: noninteractive }
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24, cache: npm }
      # The S3 tests install SeaweedFS from conda-forge.
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: { init-shell: none, generate-run-shell: false }
      - run: .ci/run
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure()
        with: { name: test-results, path: test-results, retention-days: 7 }

  # macOS and Windows have no lab, so they run the type check, lint, unit tests and the specs on the demo swarm.
  others:
    strategy:
      fail-fast: false
      matrix: { os: [macos-15, windows-2025] }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm test -- --no-lab
      - run: npm run test:core -- --no-lab

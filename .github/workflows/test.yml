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
    timeout-minutes: 90
    # The lab needs root, network namespaces and a real disk, because overlay2 does not work on overlayfs.
    # In a private cgroup namespace, the job's processes occupy the root cgroup, which then cannot delegate limits.
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes: ['/mnt/lab:/var/tmp']
    steps:
      # `npm test` installs nothing, and skips the tests of missing programs.
      - name: Install Git and the programs that unit tests use
        env: { DEBIAN_FRONTEND: noninteractive }
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates curl git libatomic1 openssh-client procps wget
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      # The S3 tests install SeaweedFS from conda-forge.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: { init-shell: none, generate-run-shell: false }
      - run: .ci/run
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with: { name: test-results, path: test-results, retention-days: 7 }

  # macOS and Windows have no lab, so they run the type check, lint, unit tests and the specs on the demo swarm.
  others:
    strategy:
      fail-fast: false
      matrix: { os: [macos-15, windows-2025] }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      - run: npm ci
      - run: npm run test:full -- --no-lab
      - run: npm test -- --only core --no-lab

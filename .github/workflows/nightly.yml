# Runs every night: `npm run test:all` (one runner per part), and its suites `--package` and `--templates`.
# It also runs the VM tests on Engine 20.10, lists outdated images, and audits the npm packages.
name: nightly
on:
  schedule: [{ cron: '17 2 * * *' }]
  workflow_dispatch:
permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      - run: npm ci
      # Skip `package`, which has its own job.
      - id: list
        run: echo "names=$(npm run --silent test:all -- --list | grep -vx package | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      - run: npm ci
      - run: npm run images:outdated
      # The bundled libraries are development dependencies too.
      - run: npm audit --include=dev --audit-level=moderate
        if: ${{ !cancelled() }}

  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # Chromium's sandbox needs namespaces, which an unprivileged container denies.
    container:
      image: debian:12
      options: --privileged
    steps:
      - name: Install Git and CA certificates
        env: { DEBIAN_FRONTEND: noninteractive }
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates git libatomic1
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      - run: npm ci
      - run: npm run test:all -- --package

  templates:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes: ['/mnt/lab:/var/tmp']
    steps:
      - name: Install Git and CA certificates
        env: { DEBIAN_FRONTEND: noninteractive }
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates git libatomic1
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      - run: npm ci
      # The lab's node copies this file, and cannot reach the container's resolver on 127.0.0.11.
      - run: echo 'nameserver 1.1.1.1' >/etc/resolv.conf
      - run: npm run test:all -- --templates

  test:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
        # An entry that changes `part` adds a job.
        include: [{ part: vm-20.10 }]
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The lab needs root, network namespaces and a real disk, because overlay2 does not work on overlayfs.
    # In a private cgroup namespace, the job's processes occupy the root cgroup, which then cannot delegate limits.
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes: ['/mnt/lab:/var/tmp']
    steps:
      - name: Install Git and CA certificates
        env: { DEBIAN_FRONTEND: noninteractive }
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates git libatomic1
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, cache: npm }
      - run: npm ci
      # The tests install SeaweedFS and Traefik from conda-forge.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: { init-shell: none, generate-run-shell: false }
      - run: npm run test:all -- "$PART"
        if: matrix.part != 'vm-20.10'
        env: { PART: '${{ matrix.part }}' }
      - run: LAB_SYSTEM=local npm run test:all -- --vm
        if: matrix.part == 'vm-20.10'
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with: { name: 'test-results-${{ matrix.part }}', path: test-results, retention-days: 7 }

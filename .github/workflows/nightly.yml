# Runs every night: `npm run test:all` (one runner per part), `npm run test:package` and `npm run test:templates`.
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
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24, cache: npm }
      - run: npm ci
      # Skip `package`, which has its own job.
      - id: list
        run: echo "names=$(npm run --silent test:all -- --list | grep -vx package | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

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
          apt-get install -q -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm run test:package

  templates:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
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
      - run: npm ci
      # The lab's node copies this file, and cannot reach the container's resolver on 127.0.0.11.
      - run: echo 'nameserver 1.1.1.1' >/etc/resolv.conf
      - run: npm run test:templates

  test:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - run: npm ci
      # The tests install SeaweedFS and Traefik from conda-forge.
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: { init-shell: none, generate-run-shell: false }
      - run: npm run test:all -- "$PART"
        env: { PART: '${{ matrix.part }}' }
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure()
        with: { name: 'test-results-${{ matrix.part }}', path: test-results, retention-days: 7 }

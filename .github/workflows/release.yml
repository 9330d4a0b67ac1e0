# A tag v1.2.3 builds the installers on the three systems and the command-line package, and tests each of them. If
# `npm run test:release` also passes, it creates a draft release for a person to publish.
name: release
on:
  push: { tags: ['v*'] }
  workflow_dispatch:
permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    # The lab needs root, network namespaces and a real disk, because overlay2 does not work on overlayfs.
    # In a private cgroup namespace, the job's processes occupy the root cgroup, which then cannot delegate limits.
    container:
      image: debian:12
      options: --privileged --cgroupns=host
      volumes: ['/mnt/lab:/var/tmp']
    steps:
      - name: Install Git and the programs that unit tests use
        env: { DEBIAN_FRONTEND: noninteractive }
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends ca-certificates curl git libatomic1 openssh-client procps wget
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26 }
      - run: npm ci
      # The tests install SeaweedFS, restic and Traefik from conda-forge.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: { init-shell: none, generate-run-shell: false }
      - run: npm run test:release
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with: { name: test-results, path: test-results, retention-days: 7 }

  installers:
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, executable: /usr/bin/swarmdeck-desktop, launcher: xvfb-run --auto-servernum }
          - { os: macos-15, executable: dist/mac-arm64/Swarmdeck.app/Contents/MacOS/Swarmdeck }
          - { os: windows-2025, executable: dist/win-unpacked/Swarmdeck.exe }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26 }
      - name: Check that the tag matches package.json
        if: github.ref_type == 'tag'
        shell: bash
        run: |
          version=$(node -p "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version. Change one of them."
            exit 1
          fi
      - run: npm ci
      # Without the secrets, the macOS app is signed ad hoc and the Windows installer not at all. GitHub passes a secret that
      # is not set as an empty string, which electron-builder treats as the path of a certificate.
      - name: Build the installers
        shell: bash
        env:
          CSC_LINK: ${{ runner.os == 'macOS' && secrets.CSC_LINK || '' }}
          CSC_KEY_PASSWORD: ${{ runner.os == 'macOS' && secrets.CSC_KEY_PASSWORD || '' }}
          WIN_CSC_LINK: ${{ runner.os == 'Windows' && secrets.WIN_CSC_LINK || '' }}
          WIN_CSC_KEY_PASSWORD: ${{ runner.os == 'Windows' && secrets.WIN_CSC_KEY_PASSWORD || '' }}
          APPLE_ID: ${{ secrets.APPLE_ID }}
          APPLE_APP_SPECIFIC_PASSWORD: ${{ secrets.APPLE_APP_SPECIFIC_PASSWORD }}
          APPLE_TEAM_ID: ${{ secrets.APPLE_TEAM_ID }}
        run: |
          for name in {,WIN_}CSC_{LINK,KEY_PASSWORD} APPLE_{ID,APP_SPECIFIC_PASSWORD,TEAM_ID}; do
            if [ -z "${!name}" ]; then unset "$name"; fi
          done
          options=(
            --publish never
            "-c.extraMetadata.homepage=https://github.com/$GITHUB_REPOSITORY"
            "-c.extraMetadata.releasePage=https://github.com/$GITHUB_REPOSITORY/releases"
          )
          if [ -n "$CSC_LINK" ]; then options+=(-c.mac.identity=); fi
          npm run dist -- "${options[@]}"
      - name: Install the deb
        if: runner.os == 'Linux'
        run: |
          sudo apt-get update -q
          sudo apt-get install -q -y --no-install-recommends ./dist/*.deb xvfb xauth
      - name: Test the packaged app
        shell: bash
        run: ${{ matrix.launcher }} npm run test:all -- --package --executable ${{ matrix.executable }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: installers-${{ matrix.os }}
          if-no-files-found: error
          path: |
            dist/*.AppImage
            dist/*.deb
            dist/*.dmg
            dist/*.exe

  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26 }
      - run: npm ci
      # `npm pack` runs scripts/prepare.mjs, which builds the app.
      - name: Build the command-line package
        run: |
          mkdir -p dist
          npm pack --pack-destination dist
      # Since version 12, npm installs from a URL only with --allow-remote. --ignore-scripts avoids a warning about the
      # `prepare` script, which only a clone needs.
      - name: Install the package by URL, and run it
        run: |
          version=$(node -p "require('./package.json').version")
          url="http://127.0.0.1:8642/swarmdeck-$version.tgz"
          python3 -m http.server --bind 127.0.0.1 --directory "$PWD/dist" 8642 &
          trap 'kill $!' EXIT
          curl --fail --silent --show-error --head --retry 5 --retry-connrefused "$url"
          cd "$RUNNER_TEMP"
          npm install -g --allow-remote=all --ignore-scripts --prefix "$PWD/prefix" "$url"
          test "$(prefix/bin/swarmdeck --version)" = "$version"
          prefix/bin/swarmdeck plan --help
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: package, path: dist/*.tgz, if-no-files-found: error }

  draft:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [check, installers, package]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { pattern: '{installers-*,package}', path: dist, merge-multiple: true }
      - name: Write the checksums and open a draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          TAG: ${{ github.ref_name }}
        run: |
          (cd dist && sha256sum -- * > SHA256SUMS)
          cat > notes.md <<EOF
          ## Install

          | System | File |
          | --- | --- |
          | macOS 13 or newer | \`-arm64.dmg\` for Apple silicon, \`-x64.dmg\` for Intel |
          | Windows 10 or newer (x64) | \`.exe\` |
          | Debian 12, Ubuntu 22.04 or newer (x64) | \`.deb\` |
          | Other Linux (x64) | \`.AppImage\` |

          If this build is not signed, the system blocks its first start:

          - **macOS:** open Swarmdeck once, then choose **Open Anyway** in System Settings > Privacy & Security. After each update, macOS asks for access to the Keychain again. Choose **Always Allow**.
          - **Windows:** choose **More info**, then **Run anyway**.

          To install the \`swarmdeck\` command, for example in a pipeline:

          \`\`\`sh
          npm install -g --allow-remote=all --ignore-scripts https://github.com/$GH_REPO/releases/download/$TAG/swarmdeck-${TAG#v}.tgz
          \`\`\`

          See the [installation guide](https://github.com/$GH_REPO/blob/$TAG/docs/reference/install.md) for details, and the [testing guide](https://github.com/$GH_REPO/blob/$TAG/docs/testing.md) for the systems that have been tested.
          EOF
          gh release create "$TAG" dist/* --draft --verify-tag --notes-file notes.md --generate-notes

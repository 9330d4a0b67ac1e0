# yaml-language-server: $schema=node_modules/app-builder-lib/scheme.json
# Configures the AppImage, deb, dmg and NSIS installers. Run `npm run dist` on the target system.
appId: app.swarmdeck.desktop
productName: Swarmdeck
copyright: Copyright © Swarmdeck contributors
directories: { output: dist, buildResources: build }

# The bundles contain every dependency, so no node_modules are packaged. The browser host is included, because the app
# uploads it to an always-on host.
files:
  - out/**
  - '!out/.sources'
  - '!out/**/*.map'
  - package.json
  - LICENSE
# Do not set electronLanguages: Chromium takes the format of time fields (12 or 24 hours) from its locale files.
asar: true
npmRebuild: false
nodeGypRebuild: false

# The executable cannot be used as Node.js, ignores NODE_OPTIONS and --inspect, and loads only its own app.asar. No fuse
# covers Chromium's --remote-debugging-port: anyone who starts the app with it can control the page, as the package test does.
electronFuses:
  runAsNode: false
  enableNodeOptionsEnvironmentVariable: false
  enableNodeCliInspectArguments: false
  enableCookieEncryption: true
  enableEmbeddedAsarIntegrityValidation: true
  onlyLoadAppFromAsar: true
  grantFileProtocolExtraPrivileges: false

# The AppImage's older runtime needs libfuse2, which current distributions no longer install.
toolsets: { appimage: 1.0.3 }

linux:
  target: [AppImage, deb]
  # The name `swarmdeck` belongs to the npm command.
  executableName: swarmdeck-desktop
  # Names the launcher after `desktopName` in package.json, from which Electron takes the window class and Wayland app ID.
  syncDesktopName: true
  category: System
  synopsis: Set up and manage Docker Swarm clusters
  maintainer: Swarmdeck contributors
  # build/icon.png scaled to the sizes of the hicolor theme.
  icon: build/icons
# The deb needs a homepage, which comes from package.json or this clone's GitHub remote. Without either, add
# `-c.extraMetadata.homepage=URL`.
deb:
  # An upgrade replaces the old package and does not touch the user's data folder.
  priority: optional
  # Replaces electron-builder's list, which lacks ALSA and GBM. Debian 13 and Ubuntu 24.04 use the t64 names. These must come
  # first: there, `libasound2` is a virtual package that an OSS emulation also provides.
  depends:
    - libasound2t64 | libasound2
    - libatspi2.0-0t64 | libatspi2.0-0
    - libgbm1
    - libgtk-3-0t64 | libgtk-3-0
    - libnotify4
    - libnss3
    - libsecret-1-0
    - libudev1
    - libuuid1
    - libx11-xcb1 # Loaded at run time, so ldd does not list it. Without it, the app crashes at startup.
    - libxss1
    - libxtst6
    - xdg-utils
  # For stacks and apps from Git repositories.
  recommends: [git]

mac:
  target: [{ target: dmg, arch: [x64, arm64] }]
  # Setting the fuses invalidates the signature, and Apple silicon refuses to start such an app, so it is re-signed
  # ad hoc. To sign with a certificate, add `-c.mac.identity=`.
  identity: '-'
  category: public.app-category.developer-tools
  icon: build/icon.png
  hardenedRuntime: true
  gatekeeperAssess: false
  # The oldest version that the pinned Electron supports.
  minimumSystemVersion: '13.0'
  extendInfo:
    NSLocalNetworkUsageDescription: Swarmdeck connects to Docker hosts on your local network and in virtual machines on this Mac.
dmg:
  sign: false
  artifactName: ${productName}-${version}-${arch}.${ext}

win:
  target: nsis
  icon: build/icon.png
nsis:
  # GitHub renames release files that contain spaces, so the default name would not match SHA256SUMS.
  artifactName: ${productName}-Setup-${version}.${ext}
  include: build/installer.nsh
  oneClick: false
  perMachine: false
  allowToChangeInstallationDirectory: true
  deleteAppDataOnUninstall: false

publish: null

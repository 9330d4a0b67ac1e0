// Where the systemd service keeps its files. `swarmdeck service` and the desktop app's installer both use these.

export const UNIT_FILE = '/etc/systemd/system/swarmdeck.service'
/** Holds Swarmdeck and Node.js, unless the service runs them from where npm installed them. */
export const INSTALL_DIR = '/usr/local/lib/swarmdeck'
/** The desktop app installs each build in a folder of its own. The build's ID completes the name. */
export const BUILD_DIR_PREFIX = `${INSTALL_DIR}/build-`
/** The service account's home. It holds the data folder, the encryption key, the token and the SSH keys. */
export const STATE_DIR = '/var/lib/swarmdeck'
export const DATA_DIR = `${STATE_DIR}/data`
/** An uninstall renames the data folder to this, so that no service can run its rules again. */
export const RETIRED_DATA_DIR = `${STATE_DIR}/data-uninstalling`
/** Holds the previous unit and data during an update. Unlike `STATE_DIR`, only root can write to it. */
export const UPDATE_DIR = '/var/lib/swarmdeck-update'
export const DEFAULT_SERVICE_PORT = 7780
export const DEFAULT_SERVICE_USER = 'swarmdeck'
/** The end of the unit's `ExecStart` line. */
export const SERVE_OPTIONS =
  '--data %S/swarmdeck/data --key-file %S/swarmdeck/key --token-file %S/swarmdeck/token'

/**
 * With SELinux, systemd starts only programs labeled `bin_t`. Most policies give that label to the files in a `bin`
 * folder, but some do not below /usr/local/lib. Without SELinux, the command does nothing.
 */
export const labelExecutable = (path: string): string => `chcon -t bin_t ${path} 2>/dev/null || true`

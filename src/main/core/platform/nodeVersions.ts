/** The oldest major version that Swarmdeck runs on, as in `engines` of package.json. */
export const MIN_NODE_VERSION = 26

/** Runs the always-on host, and the command if the installed version is too old. Change NODE_CHECKSUMS with it. */
export const NODE_VERSION = '26.15.1'

export const isNodeSupported = (version: string): boolean => Number.parseInt(version, 10) >= MIN_NODE_VERSION

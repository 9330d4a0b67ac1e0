import type { SwarmNode } from '../model/swarm/node.ts'

/** Nodes report the kernel's name for an architecture, and `docker build --platform` takes its alias. */
const toBuildPlatform = (platform: string): string =>
  platform
    .replace('x86_64', 'amd64')
    .replace('aarch64', 'arm64')
    .replace(/arm(v\d)l/, 'arm/$1')

/** Lists the platforms that an image is built for, and the platforms that the nodes need. */
export const comparePlatforms = (image: readonly string[], nodes: readonly SwarmNode[]) => ({
  // BuildKit lists an attestation as the platform unknown/unknown.
  built: image.filter((each) => each !== 'unknown/unknown').map(toBuildPlatform),
  needed: [...new Set(nodes.map(({ os, architecture }) => toBuildPlatform(`${os}/${architecture}`)))],
})

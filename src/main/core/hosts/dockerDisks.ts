// Locates the file systems that Docker uses. With the containerd image store, images and container layers are
// in containerd's directory, which does not move with Docker's `data-root`.
import { z } from 'zod'

export interface DiskSpace {
  readonly totalBytes: number
  readonly freeBytes: number
}

/** The `DriverStatus` field of GET /info. */
export const driverStatus = z.array(z.array(z.string())).nullish().catch(null)

export const usesContainerdStore = (info: {
  readonly DriverStatus?: z.infer<typeof driverStatus>
}): boolean => info.DriverStatus?.some(([, value]) => value === 'io.containerd.snapshotter.v1') ?? false

/**
 * Defines the shell function `containerd_root`, which prints the data directory of the system's containerd.
 * It prints nothing if there is none. Docker then starts a containerd that stores its data in `data-root`.
 */
export const containerdRootFunction = String.raw`
containerd_root() {
  [ -e /run/containerd/containerd.sock ] || return 0
  sed -n "/^[[:space:]]*\[/q; s/^[[:space:]]*root[[:space:]]*=[[:space:]]*[\"']\([^\"']*\).*/\1/p" /etc/containerd/config.toml 2>/dev/null |
    grep . || echo /var/lib/containerd
}`

/** A `df -Pk` line: device, blocks, used, available, percent, mount point. The device may contain spaces. */
const dfLine = /^(.*?)\s+(\d+)\s+\d+\s+(-?\d+)\s+\d+%\s/

/** Takes the `df -Pk` line of each directory. `imageDisk` is null unless it is a separate file system. */
export function parseDockerDisks(
  dataLine: string,
  imageLine: string,
): { readonly disk: DiskSpace | null; readonly imageDisk: DiskSpace | null } {
  const data = dfLine.exec(dataLine)
  const images = dfLine.exec(imageLine)
  const isSame = data?.[1] === images?.[1] && data?.[2] === images?.[2]
  return { disk: toDiskSpace(data), imageDisk: isSame ? null : toDiskSpace(images) }
}

const toDiskSpace = (match: RegExpExecArray | null): DiskSpace | null =>
  match && { totalBytes: Number(match[2]) * 1024, freeBytes: Math.max(0, Number(match[3])) * 1024 }

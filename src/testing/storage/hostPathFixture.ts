// A host whose shell reports the given paths to `inspectHostPaths`.
import type { Host, Shell, ShellResult } from '#core/hosts/host.ts'
import { stub } from '../stub.ts'

export interface FakeDisk {
  readonly folders?: string[]
  /** The real path of each path that contains a symbolic link. */
  readonly links?: Readonly<Record<string, string>>
  /** The status of an NFS share at /mnt/nas. */
  readonly share?: 'mounted' | 'unmounted'
  readonly isSilent?: boolean
}

export function hostWithDisk(disk: FakeDisk, runAsRoot?: (script: string) => ShellResult): Host {
  const run: Shell['run'] = async (script, { asRoot }) => {
    if (asRoot && runAsRoot) return runAsRoot(script)
    const lines = [
      ...[...script.matchAll(/ sh (\d+) '?(.+?)'? &$/gm)].map(
        ([, index, path = '']) =>
          `path ${index} ${disk.folders?.includes(path) ? '41ed 0:0 755' : 'No such file'}|${disk.links?.[path] ?? path}`,
      ),
      '1 0 8:1 / / rw - ext4 /dev/sda rw',
      disk.share === 'mounted' ? '2 1 0:9 / /mnt/nas rw - nfs4 nas:/ rw' : '',
      disk.share === undefined ? '' : 'fstab /mnt/nas nfs4 auto',
    ]
    return { code: 0, stdout: disk.isSilent ? '' : lines.join('\n'), stderr: '' }
  }
  return stub<Host>({ shell: async () => ({ run }) })
}

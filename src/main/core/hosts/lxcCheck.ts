// Detects whether a server is an LXC container, as on Proxmox. Needs no root.
import type { ScriptLines } from './scriptOutputLines.ts'

export type LxcMode = 'privileged' | 'unprivileged'

/** Containers without systemd are recognized by LXCFS. Only a privileged container maps every user ID. */
export const lxcCheckScript = `lxc=
if grep -qsx lxc /run/systemd/container || grep -qs '^lxcfs /proc/' /proc/mounts; then
  if [ ! -e /proc/self/uid_map ] || grep -q ' 4294967295$' /proc/self/uid_map; then lxc=privileged; else lxc=unprivileged; fi
  echo "lxc $lxc"
fi`

/** Returns null if the server is not an LXC container. */
export const parseLxcMode = (lines: ScriptLines): LxcMode | null =>
  (['privileged', 'unprivileged'] as const).find((mode) => mode === lines.first('lxc')) ?? null

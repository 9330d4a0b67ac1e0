// Generates names for the volumes and configs that are added when a file is adapted to Swarm.
import type { YAMLMap } from 'yaml'
import { hasKey, mapIn } from './yamlNodes.ts'

/** Derives a valid config or volume name: `./conf/nginx.conf` → `conf_nginx_conf`. */
export const nameFromPath = (path: string): string =>
  path
    .replace(/^[./~]+/, '')
    .replaceAll(/[^A-Za-z0-9]+/g, '_')
    .replaceAll(/^_+|_+$/g, '')
    .slice(0, 40) || 'data'

/** Appends a number if the name is taken. */
export function uniqueName(
  root: YAMLMap,
  kind: 'volumes' | 'configs' | 'secrets' | 'networks',
  name: string,
): string {
  const existing = mapIn(root, kind)
  if (existing === null || !hasKey(existing, name)) return name
  for (let count = 2; ; count++) if (!hasKey(existing, `${name}_${count}`)) return `${name}_${count}`
}

/**
 * Returns the host path for a relative bind mount. Uses the absolute path that the user entered, if any.
 * Defaults to a path in /srv.
 */
export const pathOnNodes = (stack: string, path: string, enteredPath: string): string =>
  enteredPath.startsWith('/') ? enteredPath : `/srv/${stack}/${path.replace(/^[./~]+/, '')}`

/**
 * This label marks a volume that replaces a project folder. Its value names the folder that is copied into
 * the volume at deploy time.
 */
export const folderLabel = 'swarmdeck.folder'

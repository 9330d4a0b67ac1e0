// Names for what adapting adds to a file.
import type { YAMLMap } from 'yaml'
import { hasKey, mapIn } from './yamlNodes.ts'

/** `./conf/nginx.conf` → `conf_nginx_conf`: what a config or volume may be called. */
export const namesFile = (path: string): string =>
  path
    .replace(/^[./~]+/, '')
    .replaceAll(/[^A-Za-z0-9]+/g, '_')
    .replaceAll(/^_+|_+$/g, '')
    .slice(0, 40) || 'data'

/** The name, or it with a number where it is taken. */
export function uniqueName(
  root: YAMLMap,
  kind: 'volumes' | 'configs' | 'secrets' | 'networks',
  name: string,
): string {
  const known = mapIn(root, kind)
  if (known === null || !hasKey(known, name)) return name
  for (let count = 2; ; count++) if (!hasKey(known, `${name}_${count}`)) return `${name}_${count}`
}

/** Where something from beside the Compose file lies on the nodes: as the user gives it, else in a folder of the stack. */
export const pathOnNodes = (stack: string, path: string, given: string): string =>
  given.startsWith('/') ? given : `/srv/${stack}/${path.replace(/^[./~]+/, '')}`

/** Label of a volume that stands for a folder beside the Compose file, with its path: a deploy copies the files there. */
export const folderLabel = 'swarmdeck.folder'

// Generates names for the volumes and configs that are added when a file is adapted to Swarm.
import { hash } from 'node:crypto'
import type { YAMLMap } from 'yaml'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { hasKey, mapIn } from '#shared/yaml/yamlNodes.ts'

const PATH_PREFIX = /^(?:[a-z]:)?[./~]*/i

/** Derives a valid config or volume name: `./conf/nginx.conf` → `conf_nginx_conf`. */
export const nameFromPath = (path: string): string =>
  path
    .replace(PATH_PREFIX, '')
    .replaceAll(/[^A-Za-z0-9]+/g, '_')
    .replaceAll(/^_+|_+$/g, '')
    .slice(0, 40) || 'data'

/** Appends a number if the name is taken. */
export function uniqueName(
  root: YAMLMap,
  kind: 'volumes' | 'configs' | 'secrets' | 'networks' | 'services',
  name: string,
  isReserved: (name: string) => boolean = () => false,
): string {
  const isFree = (each: string): boolean => !hasKey(mapIn(root, kind), each) && !isReserved(each)
  if (isFree(name)) return name
  for (let count = 2; ; count++) if (isFree(`${name}_${count}`)) return `${name}_${count}`
}

/**
 * Returns the path on the nodes that replaces a relative bind mount source. This is `enteredPath` if the user
 * entered an absolute path, and a path under /srv/STACK otherwise.
 */
export const pathOnNodes = (stack: string, path: string, enteredPath: string): string =>
  enteredPath.startsWith('/') ? enteredPath : `/srv/${stack}/${path.replace(PATH_PREFIX, '')}`

/** The volume label that holds the digest of the files copied from a project's folder. */
export const folderDigestLabel = 'swarmdeck.folder-digest'

export const digestFiles = (files: readonly StackFile[]): string =>
  hash('sha256', JSON.stringify(files.map(({ path, text }) => `${path}\0${text}`).toSorted())).slice(0, 8)

/** Returns the digest at the end of a copy's name. A volume with such a name is not always a copy. */
export const findCopyDigest = (volume: string): string | undefined =>
  /_([0-9a-f]{8})(?:_\d+)?$/.exec(volume)?.[1]

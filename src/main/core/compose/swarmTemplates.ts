// Swarm reads a service's variables, hostname and mounts as Go templates. Compose passes them on unchanged.
import type { ComposeFile } from './composeFile.ts'
import type { Path } from './load/problems.ts'

const ESCAPE = '{{"{{"}}'
const STRING = /"(?:\\.|[^"\\\n])*"|`[^`]*`/g
/** An action such as `{{.Node.ID}}`. The second group is missing if it is not closed. */
const ACTION = new RegExp(`\\{\\{((?:${STRING.source}|(?!\\}\\})[^"\`])*)(\\}\\})?`, 'g')
const FIELD =
  /^\$?\.(?:Service(?:\.(?:ID|Name|Labels(?:\.\w+)?))?|Node(?:\.(?:ID|Hostname|Platform(?:\.(?:Architecture|OS))?))?|Task(?:\.(?:ID|Name|Slot))?)$/
const BUILT_IN =
  /^(?:if|else|end|range|with|break|continue|and|or|not|eq|ne|[lg][te]|index|slice|len|join|print(?:f|ln)?|html|js|urlquery|true|false|nil|[-\d.]+|\$\w*|"")$/

/** Returns the first action that Swarm would reject. It checks names and nesting, but not arguments. */
export function findInvalidAction(text: string): string | undefined {
  const blocks: string[] = []
  for (const [action, body = '', end] of text.matchAll(ACTION)) {
    if (end !== undefined && /^(?:- )?\/\*.*\*\/(?: -)?$/s.test(body)) continue
    const words: string[] =
      body
        .replaceAll(STRING, ' "" ')
        .replace(/^-\s|\s-$/g, '')
        .match(/[^\s()|,:=]+/g) ?? []
    // Inside `with` and `range`, the dot stands for another value.
    const hasOtherDot = blocks.some((block) => /with|range/.test(block))
    const isKnown = (word: string) =>
      FIELD.test(word) || BUILT_IN.test(word) || (hasOtherDot && word[0] === '.')
    const [first = ''] = words
    const lacksBlock = /^(?:else|end)$/.test(first) && blocks.length === 0
    if (end === undefined || first === '' || lacksBlock || !words.every(isKnown)) return action
    if (first === 'end') blocks.pop()
    else if (/^(?:if|with|range)$/.test(first)) blocks.push(action)
  }
  return blocks[0]
}

/** True if the text is valid, and uses one of Swarm's placeholders or Docker's escape. */
const isForSwarm = (text: string): boolean =>
  /\{\{[^}]*?(?:\.(?:Service|Node|Task)\b|["`](?:\{\{|\}\}))/.test(text) &&
  findInvalidAction(text) === undefined

/** Escapes each `{{` that is not meant for Swarm, so that the container gets it as written. */
export const escapeTemplate = (text: string): string =>
  !text.includes('{{') || isForSwarm(text)
    ? text
    : text.replace(ACTION, (action) => (isForSwarm(action) ? action : action.replaceAll('{{', ESCAPE)))

export const unescapeTemplate = (text: string): string => text.replaceAll(ESCAPE, '{{')

/** Applies `convert` to each setting that Swarm expands. */
export function mapTemplates(file: ComposeFile, convert: (text: string, path: Path) => string): ComposeFile {
  const mapFields = <T extends object>(fields: T, path: Path, keys = Object.keys(fields)): T => ({
    ...fields,
    ...Object.fromEntries(
      Object.entries(fields).flatMap(([key, value]) =>
        typeof value === 'string' && keys.includes(key) ? [[key, convert(value, [...path, key])]] : [],
      ),
    ),
  })
  const services = file.services.map(({ environment, volumes, ...service }) => {
    const path = ['services', service.name]
    return {
      ...mapFields(service, path, ['hostname']),
      ...(environment && { environment: mapFields(environment, [...path, 'environment']) }),
      ...(volumes && {
        volumes: volumes.map((mount, index) =>
          mapFields(mount, [...path, 'volumes', index], ['source', 'target']),
        ),
      }),
    }
  })
  const volumes = Object.entries(file.volumes).map(
    ([name, { labels, driver_opts, ...volume }]) =>
      [
        name,
        {
          ...mapFields(volume, ['volumes', name], ['name']),
          ...(labels && { labels: mapFields(labels, ['volumes', name, 'labels']) }),
          ...(driver_opts && { driver_opts: mapFields(driver_opts, ['volumes', name, 'driver_opts']) }),
        },
      ] as const,
  )
  return { ...file, services, volumes: Object.fromEntries(volumes) }
}

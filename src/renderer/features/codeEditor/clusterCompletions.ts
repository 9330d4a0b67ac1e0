// Autocomplete suggestions for the networks, secrets, configs, volumes, images and nodes in the cluster.
import { snippet, type Completion } from '@codemirror/autocomplete'
import { isMap, isScalar, type Pair } from 'yaml'
import { parseYamlDocument } from '#shared/yaml/yamlDocument.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Share } from '#shared/model/data/networkShare.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'

export interface ClusterNames {
  readonly networks: readonly string[]
  readonly secrets: readonly string[]
  readonly configs: readonly string[]
  readonly volumes: readonly string[]
  /** Image names without digests, most used first. */
  readonly images: readonly string[]
  readonly nodes: readonly Pick<SwarmNode, 'hostname' | 'labels' | 'os' | 'architecture'>[]
  /** The user's saved network shares. Autocomplete can insert a share's settings as `driver_opts`. */
  readonly shares: readonly { readonly name: string; readonly share: Share }[]
}

export const emptyClusterNames: ClusterNames = {
  networks: [],
  secrets: [],
  configs: [],
  volumes: [],
  images: [],
  nodes: [],
  shares: [],
}

type Kind = 'networks' | 'secrets' | 'configs' | 'volumes'
const kinds: readonly string[] = ['networks', 'secrets', 'configs', 'volumes'] satisfies Kind[]
const isKind = (key: string | undefined): key is Kind => key !== undefined && kinds.includes(key)

/**
 * @param path The YAML keys that lead to the cursor, with `[]` for a list item.
 * @param declared The names that the files already declare. They are not suggested as external objects.
 */
export function getClusterCompletions(
  path: readonly string[],
  cluster: ClusterNames,
  declared: Readonly<Record<Kind, readonly string[]>>,
): readonly Completion[] {
  const [top, , key, fourth] = path
  if (isKind(top) && key === 'name' && path.length === 3) return toCompletions(cluster[top], 'in the cluster')
  if (top === 'volumes' && path.length === 2) return cluster.shares.map(toShareCompletion)
  if (top !== 'services') return []
  if (key === 'image' && path.length === 3) return toCompletions(cluster.images, 'runs in the cluster')
  if (isKind(key) && path.length === 4 && fourth === '[]')
    return cluster[key]
      .filter((name) => !declared[key].includes(name))
      .map((name) => externalCompletion(key, name))
  const subpath = path.slice(2).join('.')
  if (subpath === 'deploy.placement.constraints.[]') return getConstraintCompletions(cluster.nodes)
  if (subpath === 'deploy.placement.preferences.[].spread')
    return toCompletions(
      labelNames(cluster.nodes).map((name) => `node.labels.${name}`),
      'node label',
    )
  return []
}

const toCompletions = (labels: readonly string[], detail: string): readonly Completion[] =>
  labels.map((label) => ({ label, type: 'variable', detail, boost: 1 }))

const labelNames = (nodes: ClusterNames['nodes']): readonly string[] =>
  [...new Set(nodes.flatMap((node) => Object.keys(node.labels)))].toSorted()

/** Suggests placement constraints, each with the number of nodes that it matches. */
function getConstraintCompletions(nodes: ClusterNames['nodes']): readonly Completion[] {
  const nodeCounts = new Map<string, number>([
    ['node.role == manager', 0],
    ['node.role == worker', 0],
  ])
  const add = (text: string): unknown => nodeCounts.set(text, (nodeCounts.get(text) ?? 0) + 1)
  for (const node of nodes) {
    for (const [name, value] of Object.entries(node.labels)) add(`node.labels.${name} == ${value}`)
    add(`node.hostname == ${node.hostname}`)
    add(`node.platform.os == ${node.os}`)
    add(`node.platform.arch == ${node.architecture}`)
  }
  return [...nodeCounts].map(([label, count]) => ({
    label,
    type: 'enum',
    boost: 1,
    ...(count === 0 ? {} : { detail: count === 1 ? '1 node' : `${count} nodes` }),
  }))
}

/**
 * Creates an autocomplete entry for an object that exists in the cluster. Accepting the entry also declares the
 * object as `external`, as Compose requires.
 */
const externalCompletion = (kind: Kind, name: string): Completion => ({
  label: name,
  type: 'variable',
  detail: 'in the cluster, declared as external',
  apply: (view, _completion, from, to) => {
    const insert = kind === 'volumes' ? `${name}:/` : name
    const declaration = getExternalDeclaration(view.state.doc.toString(), kind, name)
    view.dispatch({
      changes: [{ from, to, insert }, ...(declaration === null ? [] : [declaration])],
      selection: {
        anchor:
          from +
          insert.length +
          (declaration !== null && declaration.from < from ? declaration.insert.length : 0),
      },
      userEvent: 'input.complete',
    })
  },
})

/**
 * Creates an autocomplete entry that inserts the volume options for a network share. A variable replaces the
 * password, to keep it out of the file.
 */
const toShareCompletion = ({ name, share }: ClusterNames['shares'][number]): Completion => ({
  label: `driver_opts of ${name}`,
  type: 'text',
  detail: `${share.kind} share on ${share.server}`,
  apply: snippet(
    [
      'driver: local',
      'driver_opts:',
      ...Object.entries(shareOptions(share, '$\\{SHARE_PASSWORD\\}')).map(
        ([key, value]) => `\t${key}: "${value.replaceAll('"', '\\"')}"`,
      ),
    ].join('\n'),
  ),
})

export interface Declaration {
  /** The character offset at which to insert the text. */
  readonly from: number
  readonly insert: string
}

/**
 * Returns the text edit that declares `name` as external, matching the section's YAML style (block or flow).
 * Returns null if the section is not a mapping.
 */
export function getExternalDeclaration(text: string, section: string, name: string): Declaration | null {
  const newline = text.includes('\r\n') ? '\r\n' : '\n'
  const formatEntry = (indent: string): string => `${name}:${newline}${indent}${indent}external: true`
  const pair = findTopLevelPair(text, section)
  if (pair === null) {
    const gap = text === '' || text.endsWith('\n') ? '' : newline
    return { from: text.length, insert: `${gap}${section}:${newline}  ${formatEntry('  ')}${newline}` }
  }
  const { key, value } = pair
  if (isMap(value) && value.flow === true) {
    const from = (value.range?.[0] ?? 0) + 1
    const insert = ` ${name}: { external: true }`
    return { from, insert: value.items.length === 0 ? `${insert} ` : `${insert},` }
  }
  const first = isMap(value) ? value.items[0]?.key : undefined
  const firstKeyOffset = isScalar(first) ? first.range?.[0] : undefined
  if (firstKeyOffset !== undefined) {
    const indent = text.slice(text.lastIndexOf('\n', firstKeyOffset - 1) + 1, firstKeyOffset)
    return { from: firstKeyOffset, insert: `${formatEntry(indent)}${newline}${indent}` }
  }
  if (!isScalar(value) || (value.source ?? '') !== '') return null
  const line = /.*/.exec(text.slice(isScalar(key) ? key.range?.[1] : 0))?.[0] ?? ''
  const end = (isScalar(key) ? (key.range?.[1] ?? 0) : 0) + line.length
  return { from: end, insert: `${newline}  ${formatEntry('  ')}` }
}

function findTopLevelPair(text: string, section: string): Pair | null {
  const { contents } = parseYamlDocument(text).document
  const pairs = isMap(contents) ? contents.items : []
  return pairs.find(({ key }) => isScalar(key) && key.value === section) ?? null
}

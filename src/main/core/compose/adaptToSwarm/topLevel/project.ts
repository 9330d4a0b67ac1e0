// The rules for a project as a whole: its override file, its profiles, its builds and its record.
import { Pair, YAMLMap, type Node } from 'yaml'
import {
  BUILD_NODE_CHOICE,
  NAMED_OVERRIDE_CHOICE,
  OVERRIDE_CHOICE,
  PROJECT_KEY,
  REGISTRY_CHOICE,
  type ProjectRecord,
} from '#shared/compose/projectRecord.ts'
import { list, plainScalar, quoted, dropKey } from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { applyProfiles } from '../../resolve/profiles.ts'
import {
  expandVariables,
  propose,
  type AdaptOptions,
  type ProposalLog,
  type RuleContext,
} from '../ruleContext.ts'

/** Compose reads an override file without being asked. It is usually for development, and can publish admin tools. */
export function chooseFiles(
  log: ProposalLog,
  compose: readonly string[],
  { conversion, isLocal }: AdaptOptions,
): readonly string[] {
  const { choices } = log
  const isNamed = choices[NAMED_OVERRIDE_CHOICE]?.on === true
  if (!isNamed) delete choices[NAMED_OVERRIDE_CHOICE]
  const [main = '', override = ''] = compose
  if (conversion || compose.length !== 2 || !/(^|\/)(docker-)?compose\.ya?ml$/.test(main)) return compose
  if (!/(^|\/)(docker-)?compose\.override\.ya?ml$/.test(override)) return compose
  const { way } = propose(
    log,
    { path: '', service: null, node: new YAMLMap() },
    {
      key: OVERRIDE_CHOICE,
      effect: 'asked',
      title: (choice) => `${override} is ${choice.way === 'in' ? 'included' : 'left out'}`,
      reason: 'An override file is usually for development.',
      switchable: false,
      ways: [
        { id: 'out', label: 'Leave it out' },
        { id: 'in', label: 'Include it' },
      ],
      way: isNamed || isLocal ? 'in' : 'out',
      report: (choice) => (choice.way === 'out' ? ['note', 'overrideLeftOut'] : undefined),
    },
  )
  return way === 'out' ? [main] : compose
}

export function chooseProfiles(top: RuleContext): void {
  const { source, conversion, services } = top.stack
  const expand = (text: string) => expandVariables(top, text)
  const named = source.profiles.length > 0 ? source.profiles : expand('$COMPOSE_PROFILES').split(/\s*,\s*/)
  applyProfiles(top.node, expand, (profile, members) => {
    const isRunning = conversion?.services.some(({ name }) => members.includes(name))
    const { way } = (services.get(members[0] ?? '') ?? top).propose({
      key: 'profiles',
      id: `profiles.${profile}`,
      effect: 'asked',
      title: (choice) =>
        `The profile ${profile} is ${choice.way === 'in' ? 'included' : 'excluded'}: ${members.join(', ')}`,
      reason: 'Its services are deployed only if the profile is included.',
      switchable: false,
      ways: [
        { id: 'out', label: 'Exclude its services' },
        { id: 'in', label: 'Include its services' },
      ],
      way: isRunning || named.includes(profile) || named.includes('*') ? 'in' : 'out',
    })
    return way === 'in'
  })
}

export function proposeBuildSettings(top: RuleContext): void {
  top.propose({
    key: BUILD_NODE_CHOICE,
    effect: 'changed',
    title: 'Build node',
    reason:
      'A build shares the node’s memory and disk with its services. Enter a hostname, or leave it empty to prefer a worker.',
    switchable: false,
    text: '',
  })
  top.propose({
    key: REGISTRY_CHOICE,
    effect: 'changed',
    title: ({ text }) =>
      `Built images are ${text ? `pushed to ${text}` : 'copied to the nodes without a registry'}`,
    reason: 'Each node needs the images of its tasks.',
    hint: 'To push them, enter a registry and path, such as registry.example.com/shop.',
    switchable: false,
    text: '',
  })
}

/** Empty values are left out. */
export function writeRecord(root: YAMLMap, { builds, ...literal }: ProjectRecord): void {
  const record = toRecordMap(literal)
  record.items.push(...toMap({ builds }, String).items)
  dropKey(root, PROJECT_KEY)
  root.items.push(new Pair(Object.assign(plainScalar(PROJECT_KEY), { spaceBefore: true }), record))
}

/** Variables are substituted in the whole file. Only the builds use them, so `$` is escaped everywhere else. */
export const toRecordMap = (fields: object): YAMLMap => toMap(fields, escapeDollars)

function toMap(record: object, escape: (text: string) => string): YAMLMap {
  const map = new YAMLMap()
  for (const [key, value] of Object.entries(record)) {
    const node = toNode(value, escape)
    // Docker reads an unquoted `on` or `80` as a boolean or number, and rejects such a key.
    const isPlain = /^(?!(y|n|yes|no|on|off|true|false|null)$)[a-z][\w.-]*$/i.test(key)
    if (node !== null) map.items.push(new Pair(isPlain ? plainScalar(key) : quoted(key), node))
  }
  return map
}

function toNode(value: unknown, escape: (text: string) => string): Node | null {
  if (typeof value === 'string' || typeof value === 'boolean' || typeof value === 'number')
    return quoted(escape(String(value)))
  if (typeof value !== 'object' || value === null) return null
  const node = Array.isArray(value)
    ? list(value.flatMap((each) => toNode(each, escape) ?? []))
    : toMap(value, escape)
  return node.items.length > 0 ? node : null
}

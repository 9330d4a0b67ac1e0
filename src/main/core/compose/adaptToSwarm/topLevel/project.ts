// The rules for a project as a whole: its override file, its registry and its record.
import { Pair, YAMLMap, type Node } from 'yaml'
import {
  NAMED_OVERRIDE_CHOICE,
  OVERRIDE_CHOICE,
  PROJECT_KEY,
  REGISTRY_CHOICE,
  type ProjectRecord,
} from '../../../../../shared/compose/projectRecord.ts'
import { list, plainScalar, quoted, dropKey } from '../../../../../shared/yaml/yamlNodes.ts'
import { escapeDollars } from '../../load/parseEnvStatement.ts'
import type { RuleContext } from '../ruleContext.ts'

/** Compose reads an override file without being asked. It is usually for development, and can publish admin tools. */
export function adaptOverride(top: RuleContext): void {
  const { compose, asProject, project, choices } = top.stack
  const isNamed = choices[NAMED_OVERRIDE_CHOICE]?.on === true
  if (!isNamed) delete choices[NAMED_OVERRIDE_CHOICE]
  const [main = '', override = ''] = compose
  if (project || compose.length !== 2 || !/(^|\/)(docker-)?compose\.ya?ml$/.test(main)) return
  if (!/(^|\/)(docker-)?compose\.override\.ya?ml$/.test(override)) return
  const { way } = top.propose({
    key: OVERRIDE_CHOICE,
    effect: 'asked',
    title: (choice) => `${override} is ${choice.way === 'in' ? 'included' : 'left out'}`,
    reason: 'An override file is usually for development.',
    switchable: false,
    ways: [
      { id: 'out', label: 'Leave it out' },
      { id: 'in', label: 'Include it' },
    ],
    way: isNamed || asProject?.isLocal ? 'in' : 'out',
    report: (choice) => (choice.way === 'out' ? ['note', 'overrideLeftOut'] : undefined),
  })
  if (way === 'out') compose.pop()
}

export function proposeRegistry(top: RuleContext): void {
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
  // Variables are substituted in the whole file. Only the builds use them, so escape `$` everywhere else.
  const record = toMap(literal, escapeDollars)
  record.items.push(...toMap({ builds }, String).items)
  dropKey(root, PROJECT_KEY)
  root.items.push(new Pair(Object.assign(plainScalar(PROJECT_KEY), { spaceBefore: true }), record))
}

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

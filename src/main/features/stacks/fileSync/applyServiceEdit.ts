// Applies the edit that a finding offers to a service in the stack files.
import { isCollection, isMap, isSeq, type YAMLMap } from 'yaml'
import { AppError } from '#shared/errors.ts'
import type { ServiceEdit } from '#shared/model/swarm/serviceEdit.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { toLocalName } from '#shared/network/traefikDefinitions.ts'
import { repairRule } from '#shared/network/traefikRule.ts'
import { stableStringify } from '#shared/util/json.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import {
  hasKey,
  keyOf,
  mapIn,
  pairOf,
  plainOf,
  seqIn,
  textIn,
  textOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { findLabel, readLabels, startsWithLabel, type WrittenLabel } from '../model/composeLabels.ts'
import { toScalarText, UnsafeEdit, YamlTextEditor, type NewItem } from '#shared/yaml/yamlTextEditor.ts'

/** One Compose file's definition of the service. */
interface Definition {
  readonly editor: YamlTextEditor
  readonly root: YAMLMap
  readonly node: YAMLMap
}
/** The file that takes precedence comes first. */
type Definitions = readonly [Definition, ...Definition[]]

/**
 * @param service the service's name in Docker
 * @throws AppError `input.invalid` if the files cannot be edited safely
 */
export function applyServiceEdit(
  source: StackSource,
  stack: string,
  service: string,
  edit: ServiceEdit,
): StackSource {
  const key = stripStackPrefix(stack, service) ?? service
  try {
    const [first, ...others] = source.compose.toReversed().flatMap((path): Definition[] => {
      const editor = new YamlTextEditor(path, source.files.find((file) => file.path === path)?.text ?? '')
      const { root } = editor.file
      const node = mapIn(root, 'services', key)
      return root === null || node === null ? [] : [{ editor, root, node }]
    })
    if (first === undefined) throw new UnsafeEdit()
    const definitions = [first, ...others] as const
    applyEdit(definitions, stack, edit)
    const files = source.files.map((file) => {
      const text =
        definitions.find(({ editor }) => editor.file.path === file.path)?.editor.text() ?? file.text
      if (text === file.text) return file
      // Other services may refer to the edited text through a YAML anchor.
      if (describeOthers(file.path, text, key) !== describeOthers(file.path, file.text, key))
        throw new UnsafeEdit()
      return { ...file, text }
    })
    if (files.every((file, index) => file === source.files[index])) throw new UnsafeEdit()
    return { ...source, files }
  } catch (error) {
    if (!(error instanceof UnsafeEdit || error instanceof RangeError)) throw error
    throw new AppError('input.invalid', `${key} cannot be edited automatically.`, {
      hint: 'The setting may come from a variable, or be shared with other services. Change it in the editor.',
    })
  }
}

function describeOthers(path: string, text: string, key: string): string {
  const file = new YamlFile(path, text)
  const services = mapIn(file.root, 'services')
  const expanded = services === null ? null : file.expand(services)
  if (!isMap(expanded)) throw new UnsafeEdit()
  return stableStringify(expanded.items.map((pair) => keyOf(pair.key) !== key && plainOf(pair.value)))
}

function applyEdit(definitions: Definitions, stack: string, edit: ServiceEdit): void {
  switch (edit.kind) {
    case 'setLabel':
      return setLabel(definitions, edit.label, edit.value.split('$').join('$$'))
    case 'repairRule': {
      const [{ editor }, label] = findWritten(definitions, edit.label) ?? [definitions[0]]
      return label && rewrite(editor, label, label.key, repairRule(label.value, edit.syntax))
    }
    case 'moveLabels':
      return definitions.forEach(moveLabels)
    case 'renameRoutes':
      return renameRoutes(definitions, edit.names)
    case 'joinNetwork':
      return joinNetwork(definitions, stack, edit.network)
    case 'unpublish':
      return definitions.forEach((definition) => removePorts(definition, edit.targets))
    case 'stopFirst':
      for (const { editor, node } of definitions)
        for (const section of ['update_config', 'rollback_config']) {
          const order = valueOf(mapIn(node, 'deploy', section), 'order')
          if (textOf(order) === 'start-first') editor.replace(order, 'stop-first')
        }
  }
}

const serviceLabelsOf = (node: YAMLMap | null): unknown => valueOf(mapIn(node, 'deploy'), 'labels')

const findWritten = (definitions: Definitions, key: string) =>
  definitions.flatMap((definition) => {
    const label = findLabel(readLabels(serviceLabelsOf(definition.node)), key)
    return label === undefined ? [] : [[definition, label] as const]
  })[0]

function rewrite(editor: YamlTextEditor, label: WrittenLabel, key: string, value: string): void {
  if (key === label.key && value === label.value) return
  if (label.keyNode === label.valueNode) return editor.replace(label.item, `${key}=${value}`)
  if (key !== label.key) editor.replace(label.keyNode, key)
  if (value !== label.value) editor.replace(label.valueNode, value)
}

/** Writes a label in the style of the existing `labels`. */
function formatLabel(key: string, value: string, labels: unknown): string {
  const like = isCollection(labels) && labels.flow !== true ? readLabels(labels).at(-1) : undefined
  return isSeq(labels)
    ? toScalarText(`${key}=${value}`, like?.item)
    : `${toScalarText(key)}: ${toScalarText(value, like?.valueNode)}`
}

function setLabel(definitions: Definitions, key: string, value: string): void {
  const [definition, label] = findWritten(definitions, key) ?? []
  if (label?.value.includes('$')) throw new UnsafeEdit()
  if (definition && label) return rewrite(definition.editor, label, label.key, value)
  const { editor, node } = definitions.find((each) => serviceLabelsOf(each.node)) ?? definitions[0]
  editor.appendAt(
    node,
    ['deploy', 'labels'],
    [{ text: formatLabel(key, value, serviceLabelsOf(node)) }],
    false,
  )
}

function moveLabels({ editor, node }: Definition): void {
  const from = valueOf(node, 'labels')
  const moved = readLabels(from).filter(({ key }) => /^traefik\./i.test(key))
  if (!isCollection(from) || moved.length === 0) return
  const existing = serviceLabelsOf(node)
  const to = isCollection(existing) ? existing : from
  const taken = new Set(readLabels(existing).map(({ key }) => key))
  const isFlow = [node, mapIn(node, 'deploy'), existing].some((each) => isCollection(each) && each.flow)
  const items = moved
    .filter(({ key }) => !taken.has(key))
    .map(({ key, value, item }): NewItem => {
      const cut = editor.cut(from, item)
      const fits = isSeq(from) === isSeq(to) && !/[\r\n]/.test(cut.text) && !isFlow
      return fits ? cut : { ...cut, text: formatLabel(key, value, to) }
    })
  editor.appendAt(node, ['deploy', 'labels'], items, isSeq(from))
  if (moved.length === from.items.length) return editor.remove(node, [pairOf(node, 'labels')])
  editor.remove(
    from,
    moved.map(({ item }) => item),
    { withComments: true },
  )
}

function renameRoutes(definitions: Definitions, names: readonly { prefix: string; name: string }[]): void {
  const newNames = new Map(names.map(({ prefix, name }) => [prefix.toLowerCase(), name]))
  const rename = ({ key, value }: WrittenLabel): [key: string, value: string] => {
    const segments = key.split('.')
    const newName = newNames.get(segments.slice(0, 4).join('.').toLowerCase())
    const newKey = newName === undefined ? key : segments.with(3, newName).join('.')
    const section = /^traefik\..*\.(service|middleware)s?$/i.exec(key)?.[1]
    if (section === undefined) return [newKey, value]
    const newValue = value.replaceAll(/[^\s,]+/g, (reference) => {
      const old = toLocalName(reference)
      const name = newNames.get(`traefik.${segments[1]}.${section}s.${old}`.toLowerCase())
      return name === undefined ? reference : name + reference.slice(old.length)
    })
    return [newKey, newValue]
  }
  for (const { editor, root, node } of definitions) {
    for (const label of readLabels(serviceLabelsOf(node))) {
      const isReference = /\.(?:service|middlewares)$/i.test(label.key)
      const mayBeRenamed = names.some(({ prefix }) => startsWithLabel(label.key, prefix))
      if ((mayBeRenamed && label.key.includes('$')) || (isReference && label.value.includes('$')))
        throw new UnsafeEdit()
      rewrite(editor, label, ...rename(label))
    }
    // Another service that uses a renamed definition would silently switch to the conflicting one.
    for (const { value: other } of mapIn(root, 'services')?.items ?? []) {
      const labels = other !== node && isMap(other) ? readLabels(serviceLabelsOf(other)) : []
      const definesName = labels.some((label) => rename(label)[0] !== label.key)
      if (!definesName && labels.some((label) => rename(label)[1] !== label.value)) throw new UnsafeEdit()
    }
  }
}

function joinNetwork(definitions: Definitions, stack: string, network: string): void {
  const declared = definitions.flatMap(({ root }) => mapIn(root, 'networks')?.items ?? [])
  const nameOf = (key: string, value: unknown): string => {
    const options = isMap(value) ? value : null
    const isExternal = /^(?:true|yes)$/i.test(textIn(options, 'external') ?? '')
    return (
      textIn(options, 'name') ??
      textIn(mapIn(options, 'external'), 'name') ??
      (isExternal ? key : `${stack}_${key}`)
    )
  }
  const match = declared.find(({ key, value }) => nameOf(keyOf(key), value) === network)
  const isDefault = network === `${stack}_default`
  const key = match === undefined ? (isDefault ? 'default' : network) : keyOf(match.key)
  const { editor, root, node } = definitions.find((each) => hasKey(each.node, 'networks')) ?? definitions[0]
  const networks = valueOf(node, 'networks')
  // A service without networks is on the stack's default network, and must stay on it.
  const keys = isCollection(networks) && networks.items.length > 0 ? [key] : [...new Set(['default', key])]
  const items = keys.map((each) => ({ text: `${toScalarText(each)}${isMap(networks) ? ': {}' : ''}` }))
  editor.appendAt(node, ['networks'], items, true)
  if (match !== undefined || isDefault) return
  if (declared.some((pair) => keyOf(pair.key) === key)) throw new UnsafeEdit()
  editor.appendAt(root, ['networks', toScalarText(key)], [{ text: 'external: true' }], false)
}

function removePorts({ editor, node }: Definition, targets: readonly number[]): void {
  const ports = seqIn(node, 'ports')
  const removed = ports?.items.filter((item) =>
    targets.includes(
      Number(isMap(item) ? textIn(item, 'target') : /(?:^|:)(\d+)(?:\/\w+)?$/.exec(textOf(item) ?? '')?.[1]),
    ),
  )
  if (ports === null || removed === undefined || removed.length === 0) return
  if (removed.length < ports.items.length) return editor.remove(ports, removed)
  editor.remove(node, [pairOf(node, 'ports')])
  // With a merge key (`<<`) or a tag such as `!override`, the list may be overriding inherited ports.
  if (hasKey(node, '<<') || ports.tag !== undefined)
    editor.append(node, [{ text: `ports: ${ports.tag === undefined ? '' : `${ports.tag} `}[]` }])
}

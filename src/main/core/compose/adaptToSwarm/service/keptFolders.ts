// Compose passes an anonymous volume on to the next container, but Swarm does not. A new database, and any path that
// the user keeps, therefore gets a named volume.
import { isMap, type YAMLMap } from 'yaml'
import { runsServer, splitWords } from '#shared/databases/databaseCommand.ts'
import { databaseStorage, hasKnownLayout } from '#shared/databases/databaseStorage.ts'
import { isMarked } from '#shared/storage/classifyMount.ts'
import { keepFolderChoiceId } from '#shared/storage/dataFolders.ts'
import {
  ensureMap,
  list,
  mapIn,
  mapping,
  plainOf,
  quoted,
  seqIn,
  setKey,
  textIn,
  textsOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { nameFromPath, uniqueName } from '../generatedNames.ts'
import { expandVariables, imageOf, type RuleContext } from '../ruleContext.ts'
import { toAssignments } from './assignments.ts'
import { findBuiltDatabase, readStages } from './builtImage.ts'
import { splitVolumeEntry } from './parseMount.ts'

export function keepFolders(context: RuleContext): void {
  const { node, stack } = context
  const service = context.service ?? ''
  const prefix = keepFolderChoiceId(service, '')
  const database = stack.conversion || stack.deployed?.services.has(service) ? null : findDataFolder(context)
  if (database !== null) stack.choices[prefix + database] ??= { way: 'keep' }
  for (const [id, choice] of Object.entries({ ...stack.deployed?.record.choices, ...stack.choices })) {
    const target = id.slice(prefix.length)
    const replaced = listMounts(context).find((each) => each.target === target)
    if (!id.startsWith(prefix) || !/^\/[^:]+$/.test(target) || replaced?.isMounted) continue
    stack.choices[id] = choice
    const { on } = context.propose({
      key: 'volumes',
      id,
      effect: 'changed',
      title: ({ way }) => `${target} ${way === 'keep' ? 'gets a named volume' : 'stays anonymous'}`,
      reason: 'Swarm gives each new task an empty anonymous volume.',
      ways: [
        { id: 'keep', label: 'A named volume' },
        { id: 'off', label: 'An anonymous volume' },
      ],
      noOpOption: 'off',
      switchable: false,
    })
    if (!on) continue
    const key = uniqueName(stack.root, 'volumes', `${service}_${nameFromPath(target)}`)
    setKey(ensureMap(stack.root, 'volumes'), key, mapping({ driver: quoted('local') }))
    const mounts = seqIn(node, 'volumes') ?? list([])
    mounts.items = [
      ...mounts.items.filter((item) => item !== replaced?.item),
      quoted(`${key}:${escapeDollars(target)}`),
    ]
    setKey(node, 'volumes', mounts)
  }
}

const listMounts = (context: RuleContext) =>
  (seqIn(context.node, 'volumes')?.items ?? []).map(splitVolumeEntry).map(({ item, source, target }) => ({
    item,
    source,
    target: expandVariables(context, target),
    isMounted: source !== '' || (isMap(item) && textIn(item, 'type') === 'tmpfs'),
  }))

/** Returns the path to mount if the service is one database server, whose data would be in an anonymous volume. */
function findDataFolder(context: RuleContext): string | null {
  const { node, stack, service } = context
  const expand = (text: string | null) => expandVariables(context, text ?? '')
  const deploy = mapIn(node, 'deploy')
  const Image = findBuiltDatabase(context) ?? imageOf(context)
  const isSingle =
    ['', 'replicated'].includes(expand(textIn(deploy, 'mode'))) &&
    Number(expand(textIn(deploy, 'replicas'))) <= 1
  if (!hasKnownLayout(Image) || !isSingle || stack.runOnce.has(service ?? '')) return null
  const read = (parent: YAMLMap | null, key: string) =>
    toAssignments(plainOf(valueOf(parent, key))).map(([name, value]) => [name, expand(value)] as const)
  const Labels = Object.fromEntries(read(deploy, 'labels'))
  const ContainerSpec = {
    Image,
    Env: read(node, 'environment').map((each) => each.join('=')),
    Args: ['entrypoint', 'command'].flatMap((key) =>
      seqIn(node, key) ? textsOf(valueOf(node, key)).map(expand) : splitWords(expand(textIn(node, key))),
    ),
    Mounts: listMounts(context).map(({ source, target, isMounted }) => ({
      Source: isMounted ? source || 'tmpfs' : '',
      Target: target,
    })),
  }
  if (!runsServer(ContainerSpec.Args) || readStages(context)?.hasOwnCommand) return null
  const storage = databaseStorage({ Name: service, Labels, TaskTemplate: { ContainerSpec } })
  if (storage === null || storage.mount !== null || storage.kind === 'redis') return null
  return isMarked(Labels, 'disposable', storage.mountAt) ? null : storage.mountAt
}

// Keeps the data that a converted database, such as Redis, has in an anonymous volume.
import { isMap } from 'yaml'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import {
  ensureMap,
  list,
  mapping,
  plainScalar,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
} from '#shared/yaml/yamlNodes.ts'
import { splitMount } from '../../resolve/shortSyntax.ts'
import { nameFromPath, uniqueName } from '../generatedNames.ts'
import type { RuleContext } from '../ruleContext.ts'
import { targetOf } from './parseMount.ts'
import { containersOf, convertedDefinitionsOf } from './runningProject.ts'

const sourceOf = (item: unknown): string =>
  isMap(item) ? (textIn(item, 'source') ?? '') : (splitMount(textOf(item) ?? '').slice(0, -1)[0] ?? '')

/** Other services are left out, because their anonymous volumes often hold parts of the image, such as node_modules. */
export function keepAnonymousData(context: RuleContext): void {
  const { node, service, stack } = context
  const [container, replica] = containersOf(context)
  const isDatabase = container && !replica && isDatabaseImage({ image: container.image, labels: {} })
  // After `up --adopt`, the last revision has the mount.
  const converted = convertedDefinitionsOf(context)
    .flatMap((each) => seqIn(each, 'volumes')?.items ?? [])
    .map((item) => ({
      source: textIn(stack.deployed?.volume(sourceOf(item)) ?? null, 'name') ?? '',
      target: targetOf(item),
    }))
  for (const { source, target } of isDatabase ? container.mounts : converted) {
    const mounts = seqIn(node, 'volumes') ?? list([])
    const written = mounts.items.find((item) => targetOf(item) === target)
    const isTmpfs = isMap(written) && textIn(written, 'type') === 'tmpfs'
    if (!/^[0-9a-f]{64}$/.test(source) || sourceOf(written) !== '' || isTmpfs) continue
    const { on } = context.propose({
      key: 'volumes',
      idSuffix: `volumes.${target}`,
      effect: 'changed',
      title: `The anonymous volume at ${target} is mounted by its name`,
      reason: 'Otherwise, each task would start with an empty volume.',
    })
    if (!on) continue
    const key = uniqueName(stack.root, 'volumes', `${service}_${nameFromPath(target)}`)
    const volume = mapping({ external: plainScalar('true'), name: quoted(source) })
    setKey(ensureMap(stack.root, 'volumes'), key, volume)
    mounts.items = [...mounts.items.filter((item) => item !== written), plainScalar(`${key}:${target}`)]
    setKey(node, 'volumes', mounts)
  }
}

// Records which services receive requests through the project's proxy, and offers the choices about their updates.
// The plan applies them, because it knows the images and the domains.
import { posix } from 'node:path'
import { isMap } from 'yaml'
import { overlapChoiceId, portCheckChoiceId, type ProjectRecord } from '#shared/compose/projectRecord.ts'
import { findDataStore } from '#shared/databases/dataStores.ts'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import { hasKey, mapIn, plainOf, seqIn, textIn, textsOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { isCopiedBy } from '../../dockerfileStages.ts'
import { bytesOf } from '../../load/decodeText.ts'
import { isProxyConfigPath, listProxyConfigSources, listUpstreams } from '../../proxyConfig.ts'
import { readReferencedFile } from '../referencedFiles.ts'
import { expandPath, expandVariables, imageOf, type RuleContext } from '../ruleContext.ts'
import { toAssignments } from './assignments.ts'
import { buildContextOf, findBuiltDatabase, readStages } from './builtImage.ts'
import { listHostNames } from './networking.ts'
import { splitVolumeEntry } from './parseMount.ts'
import { readAfterLabel } from './startOrder.ts'

/** Must run after the binds are recorded, and before the mounts, names and configs are adapted. */
export function findUpstreams(services: readonly RuleContext[]): ProjectRecord['upstreams'] {
  const upstreams = new Map<string, ProjectRecord['upstreams'][string]>()
  const byHost = new Map(services.flatMap((each) => listHostNames(each).map((name) => [name, each])))
  for (const proxy of services) {
    const env = toAssignments(plainOf(valueOf(proxy.node, 'environment'))).map(
      ([name, value]) => [name, expandVariables(proxy, value ?? `\${${name}}`)] as const,
    )
    const awaited = readAfterLabel(proxy.node).map(({ service }) => service)
    for (const { host, port, isCached } of listUpstreams(readProxyConfig(proxy), new Map(env))) {
      const server = byHost.get(host)?.service
      if (!server || server === proxy.service) continue
      const { ports = [], cachedBy = [], isNeededAtOnce } = upstreams.get(server) ?? {}
      upstreams.set(server, {
        ports: [...new Set([...ports, port])],
        cachedBy: [...new Set([...cachedBy, ...(isCached ? [proxy.service ?? ''] : [])])],
        ...((isNeededAtOnce || (isCached && !awaited.includes(server))) && { isNeededAtOnce: true }),
      })
    }
  }
  return Object.fromEntries(upstreams)
}

function readProxyConfig(context: RuleContext): string {
  const { node, stack } = context
  const mounted = [...stack.binds.values()]
    .flat()
    .flatMap((bind) => (bind.context === context && isProxyConfigPath(bind.target) ? bind.files : []))
  const copied = listProxyConfigSources(readStages(context)).flatMap((source) => {
    const pattern = posix.join(buildContextOf(context) ?? '', source)
    return [...stack.files.values()].filter(({ path }) => isCopiedBy(pattern, path))
  })
  const configs = (seqIn(node, 'configs')?.items ?? []).filter(isMap).map((use) => {
    if (!isProxyConfigPath(textIn(use, 'target') ?? '')) return ''
    const config = mapIn(stack.root, 'configs', textIn(use, 'source') ?? '')
    const file = readReferencedFile(context, expandPath(context, textIn(config, 'file') ?? ''))
    return file ?? expandVariables(context, textIn(config, 'content') ?? '')
  })
  const command = expandVariables(context, textsOf(valueOf(node, 'command')).join(' '))
  const flags = [...command.matchAll(/(?<=\breverse-proxy\b.*)--to[ =](\S+)/g)].map(([, to]) => `to ${to}`)
  const files = [...mounted, ...copied].map((file) => new TextDecoder().decode(bytesOf(file)))
  return [...files, ...configs, ...flags].join('\n')
}

export const runsBroker = (context: RuleContext): boolean =>
  findDataStore(readStages(context)?.baseImage ?? imageOf(context))?.isBroker === true

export function proposeUpdateChoices(context: RuleContext): void {
  const { node, stack } = context
  const service = context.service ?? ''
  const isDatabase = isDatabaseImage({ image: findBuiltDatabase(context) ?? imageOf(context), labels: {} })
  if (stack.conversion || stack.runOnce.has(service) || isDatabase || runsBroker(context)) return
  // A plan offers a choice for a service that it gives a domain, which is not known here.
  const isSite =
    hasKey(node, 'ports') || service in stack.upstreams || service in (stack.deployed?.record.routes ?? {})
  const [checkId, overlapId] = [portCheckChoiceId(service), overlapChoiceId(service)]
  const common = { effect: 'changed', switchable: false, noOpOption: 'off' } as const
  if ((isSite && !hasKey(node, 'healthcheck')) || checkId in stack.choices)
    context.propose({
      ...common,
      id: checkId,
      key: 'healthcheck',
      title: ({ on }) =>
        `The service gets ${on ? 'a port check, unless its image has a health check' : 'no port check'}`,
      reason: 'With a health check, the new task can start before the old one stops.',
      ways: [
        { id: 'on', label: 'Add a port check' },
        { id: 'off', label: 'Do not add a check' },
      ],
    })
  const isWriter = seqIn(node, 'volumes')?.items.some((item) => !splitVolumeEntry(item).readOnly)
  if ((isSite && isWriter) || overlapId in stack.choices)
    context.propose({
      ...common,
      id: overlapId,
      key: 'volumes',
      title: ({ on }) => `In an update, the old task stops ${on ? 'after' : 'before'} the new one starts`,
      reason: 'Two tasks can share uploads, but not data that each keeps in memory or locks.',
      ways: [
        { id: 'off', label: 'Stop the old task first' },
        { id: 'on', label: 'Let the tasks overlap' },
      ],
    })
}

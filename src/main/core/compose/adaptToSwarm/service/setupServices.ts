// Chooses the restart policy of a service that has none. Compose leaves an exited container stopped, but Swarm
// restarts it, so a setup service would repeat its work.
import { isDataStoreImage } from '#shared/databases/databasePorts.ts'
import {
  ensureMap,
  hasKey,
  mapIn,
  plainOf,
  plainScalar,
  setKey,
  textIn,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { expandVariables, imageOf, type RuleContext } from '../ruleContext.ts'
import { toAssignments } from './assignments.ts'
import { findBuiltDatabase } from './builtImage.ts'
import { listHostNames } from './networking.ts'
import { containersOf, convertedDefinitionsOf } from './runningProject.ts'

/** Must run before the service's ports, labels and mounts are adapted. */
export const mayBeSetupService = (context: RuleContext): boolean =>
  !isServer(context) && !isAddressed(context)

export function proposeRestartPolicy(context: RuleContext, mayBeSetup: boolean): void {
  const { node, service, stack } = context
  const deploy = mapIn(node, 'deploy')
  if (textIn(deploy, 'mode')?.endsWith('-job') || hasKey(node, 'restart') || hasKey(deploy, 'restart_policy'))
    return
  const conditionOf = (each: typeof node) => textIn(mapIn(each, 'deploy', 'restart_policy'), 'condition')
  const hasFinished =
    containersOf(context).some((each) => each.hasFinished) ||
    convertedDefinitionsOf(context).some((each) => conditionOf(each) === 'on-failure')
  // A new policy would restart the service.
  const isRunning =
    containersOf(context).length > 0 ||
    stack.deployed?.services.get(service ?? '')?.every((each) => conditionOf(each) === null)
  const { way } = context.propose({
    key: 'deploy',
    idSuffix: 'deploy.restart_policy',
    effect: mayBeSetup ? 'asked' : 'changed',
    title: (choice) =>
      choice.way === 'once'
        ? 'The service stays stopped once it exits with 0. A worker needs “restart: always” to return after a reboot'
        : 'The service is restarted whenever it exits',
    reason:
      'The service has no “restart” setting. If the service exits, Compose leaves it stopped, but Swarm restarts it by default.',
    switchable: false,
    ways: [
      { id: 'keep', label: 'Keep it running' },
      { id: 'once', label: 'Run it once (for setup tasks)' },
    ],
    way: hasFinished || (mayBeSetup && !isRunning) ? 'once' : 'keep',
    noOpOption: 'keep',
    // Use the last key's position, so that this proposal is listed after the service's other changes.
    at: node.items.findLast(({ key }) => stack.locate(key) !== null)?.key,
  })
  if (way === 'once')
    setKey(ensureMap(node, 'deploy', 'restart_policy'), 'condition', plainScalar('on-failure'))
}

const readText = (context: RuleContext, keys: readonly string[]): string =>
  expandVariables(context, JSON.stringify(keys.map((key) => plainOf(valueOf(context.node, key)))))

/** Many servers exit with 0 when their node shuts down, and “on-failure” would never start them again. */
function isServer(context: RuleContext): boolean {
  const has = (...keys: string[]) =>
    keys.some((key) => hasKey(context.node, key) || hasKey(mapIn(context.node, 'deploy'), key))
  const image = findBuiltDatabase(context) ?? imageOf(context)
  // With its own command and no data, the service only uses the image's client.
  const isClient =
    has('command', 'entrypoint') &&
    !/:\/(?:var\/lib|data|bitnami)\b|-server\b|"--/.test(readText(context, ['volumes', 'command']))
  return (
    has('ports', 'expose', 'mode', 'replicas', 'scale') ||
    (has('healthcheck') && !/"disable":"true|"NONE"/.test(readText(context, ['healthcheck']))) ||
    readText(context, ['network_mode']).includes('host') ||
    /traefik\.|"caddy|docker\.sock/.test(readText(context, ['labels', 'deploy', 'volumes'])) ||
    (isDataStoreImage({ image, labels: {} }) && !isClient)
  )
}

/** True if another service or a file uses one of its names as a host, as in `fastcgi_pass php:9000` or `HOST=php`. */
function isAddressed(context: RuleContext): boolean {
  const { stack } = context
  const names = new Set(listHostNames(context))
  const texts = [
    ...[...stack.files.values()].flatMap(({ path, text, encoding }) =>
      encoding === 'utf8' && !stack.compose.includes(path) ? text : [],
    ),
    JSON.stringify(plainOf(mapIn(stack.root, 'configs'))),
    ...[...stack.services.values()]
      .filter((other) => other !== context)
      .flatMap((other) => [
        readText(other, ['command', 'entrypoint']),
        ...toAssignments(plainOf(valueOf(other.node, 'environment'))).map((each) =>
          expandVariables(other, each.join('=')),
        ),
      ]),
  ]
  const hosts = /(?<![\w.-])([\w.-]+):\d|(?:\/\/|@|=["']?)([\w.-]+)/g
  return texts.some((text) =>
    [...text.matchAll(hosts)].some(([, withPort, host]) => names.has(withPort ?? host ?? '')),
  )
}

// Compose only marks a container as unhealthy, but Swarm stops it, and resolves its name only once it is healthy.
import {
  hasKey,
  mapIn,
  plainScalar,
  quoted,
  setKey,
  textsOf,
  valueOf,
} from '../../../../../shared/yaml/yamlNodes.ts'
import { definitionsOf, expandVariables, type RuleContext } from '../ruleContext.ts'

const START_PERIOD = '2m'

/** @param isAwaited true if a dependent waits for the check. Compose also fails a slow start in that case. */
export function adaptHealthCheck(context: RuleContext, isAwaited: boolean): void {
  const definitions = definitionsOf(context)
  const owner = definitions.findLast(({ node }) => hasKey(mapIn(node, 'healthcheck'), 'test'))
  const check = mapIn(owner?.node ?? null, 'healthcheck')
  const words = expandVariables(context, textsOf(valueOf(check, 'test')).join(' ')).split(/[^\w.-]+/)
  if (owner === undefined || check === null || words[0] === 'NONE') return
  const propose = (key: string, title: string, reason: string): boolean =>
    !definitions.some(({ node }) => hasKey(node, key) || hasKey(mapIn(node, 'healthcheck'), key)) &&
    owner.propose({ key: 'healthcheck', idSuffix: `healthcheck.${key}`, effect: 'changed', title, reason }).on
  if (
    !isAwaited &&
    propose(
      'start_period',
      `The health check gets a start period of ${START_PERIOD}`,
      'Swarm stops a task that starts too slowly.',
    )
  )
    setKey(check, 'start_period', plainScalar(START_PERIOD))
  const name = context.service ?? ''
  // The first word after CMD is the program, which often has the service's name.
  const usesOwnName = words.slice(words[0]?.startsWith('CMD') ? 2 : 1).includes(name)
  if (
    usesOwnName &&
    propose(
      'hostname',
      `The hostname becomes ${name}`,
      'The health check uses this name, which Swarm resolves only after the check has passed.',
    )
  )
    setKey(owner.node, 'hostname', quoted(name))
}

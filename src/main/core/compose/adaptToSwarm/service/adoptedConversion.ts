// If a project takes over a converted stack, keeps what the conversion added for the stack's neighbors.
import { plainOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { findPin } from '../deployedProject.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import { setAssignment, toAssignments } from './assignments.ts'
import { addAlias, aliasesOf, isOnNodeNetwork } from './networking.ts'
import { addConstraint } from './placement.ts'
import { convertedDefinitionsOf } from './runningProject.ts'

const TRAEFIK_PORT_LABEL = /^traefik\..*\.loadbalancer\.server\.port$/

/** Must run before the other rules. The project's own settings win. */
export function keepConversion(context: RuleContext): void {
  const before = convertedDefinitionsOf(context)
  if (before.length === 0) return
  const own = [context.node]
  const keeps = (key: string, idSuffix: string, title: string): boolean =>
    context.propose({
      key,
      idSuffix,
      effect: 'changed',
      title,
      reason: 'The conversion from Compose added it.',
    }).on

  const pin = findPin(before)
  if (
    pin !== undefined &&
    findPin(own) === undefined &&
    keeps('deploy', 'deploy.node', `The constraint ${pin} stays`)
  )
    addConstraint(context.node, pin)

  // Compose names a container PROJECT-SERVICE-NUMBER.
  for (const alias of new Set(before.flatMap(aliasesOf)))
    if (
      alias.replace(/[-_]\d+$/, '#').endsWith(`${context.service}#`) &&
      !isOnNodeNetwork(context) &&
      keeps('networks', `aliases.${alias}`, `The network alias ${alias} stays`)
    )
      addAlias(context, alias)

  const labelsOf = (nodes: typeof before) =>
    new Map(nodes.flatMap((node) => toAssignments(plainOf(valueOf(node, 'labels')))))
  const ownLabels = [...labelsOf(own).keys()].map((name) => expandVariables(context, name))
  for (const [label, port] of labelsOf(before))
    if (
      TRAEFIK_PORT_LABEL.test(label) &&
      ownLabels.some((name) => name.startsWith('traefik.')) &&
      !ownLabels.some((name) => TRAEFIK_PORT_LABEL.test(name)) &&
      keeps('labels', `labels.${label}`, `The label that tells Traefik to use port ${port} stays`)
    )
      setAssignment(context.node, 'labels', label, port ?? '')
}

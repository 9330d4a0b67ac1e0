// Reads the steps of Compose's `pre_start`. As in Compose, a step inherits every setting that it does not replace.
import { isMap, isNode } from 'yaml'
import { UNBUILT_IMAGE } from '#shared/compose/projectRecord.ts'
import { hasKey, keyOf, list, plainScalar, seqIn, setKey, textOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { toList } from '../../resolve/mergeRules.ts'
import { uniqueName } from '../generatedNames.ts'
import { createRuleContext, dropPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import { recordBuild } from './build.ts'
import { adaptValues } from './values.ts'

const SUPPORTED_KEY = /^(command|entrypoint|environment|image|read_only|user|working_dir|x-.*)$/
const WAYS = [
  { id: 'on', label: 'Run the steps' },
  { id: 'off', label: 'Skip the steps' },
]

const listSteps = ({ node }: RuleContext) => (seqIn(node, 'pre_start')?.items ?? []).filter(isMap)

/** A switch that is off, such as `per_replica: false`, needs no support. */
export const listUnsupportedStepKeys = (context: RuleContext): string[] =>
  listSteps(context)
    .flatMap(({ items }) => items)
    .filter(({ value }) => !/^(false|no|n|off)$/i.test(expandVariables(context, textOf(value) ?? '')))
    .map(({ key }) => keyOf(key))
    .filter((key) => !SUPPORTED_KEY.test(key))

/** Removes the service's steps and returns them. Must run while the services still have their `build` sections. */
export function takeSteps(source: RuleContext): RuleContext[] {
  const { stack, service } = source
  const steps = listSteps(source)
  // Version 0.5 could only deploy the service without its steps.
  const { way, text } = stack.choices[`services.${service}`] ?? {}
  const wasDeclined = way === 'accept' && text?.split(',').includes('pre_start')
  const isOn =
    steps.length > 0 &&
    source.propose({
      key: 'pre_start',
      effect: 'changed',
      title: ({ on }) => `The pre_start steps ${on ? 'run as migrations' : 'do not run'}`,
      reason: stack.conversion
        ? 'Compose has run them. They run again when you deploy the project’s files.'
        : 'Swarm has no init containers.',
      switchable: false,
      ways: stack.conversion ? [] : WAYS,
      way: stack.conversion || wasDeclined ? 'off' : 'on',
      noOpOption: 'off',
      report: ({ on }) => (on ? undefined : ['warning', 'unsupported']),
    }).on
  dropPath(source, 'pre_start')
  return (isOn ? steps : []).map((node, index) => {
    const name = uniqueName(stack.root, 'services', `${service}-pre-start-${index + 1}`, (each) =>
      stack.services.has(each),
    )
    const step = createRuleContext(stack, { path: `services.${name}`, service: name, node })
    recordBuild(step)
    return step
  })
}

/** @param job a copy of the translated service */
export function applyStep(job: RuleContext, step: RuleContext): void {
  const { node, stack } = job
  const nameOf = (entry: unknown) => textOf(entry)?.split('=')[0]
  const variables = [node, step.node]
    .flatMap((each) => toList(valueOf(each, 'environment')).items)
    .filter(isNode)
  for (const { key, value } of step.node.items)
    if (SUPPORTED_KEY.test(keyOf(key)) && isNode(value)) setKey(node, keyOf(key), value)
  if (hasKey(step.node, 'environment'))
    setKey(node, 'environment', list([...new Map(variables.map((each) => [nameOf(each), each])).values()]))
  if (stack.builds.has(step.service ?? '')) setKey(node, 'image', plainScalar(UNBUILT_IMAGE))
  adaptValues(job)
}

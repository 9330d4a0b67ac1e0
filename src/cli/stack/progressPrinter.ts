// Prints a deploy's progress: one line per result for `up`, and otherwise every change of a step.
import type { StackPlan } from '#shared/model/swarm/stack.ts'
import type { Operation, OperationStep } from '#shared/state/operation.ts'
import { joinNames } from '#shared/text/strings.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { toProjectNames } from './formatProjectPlan.ts'
import type { Session } from './session.ts'

const RESULT_WIDTH = 50

export function createProgressPrinter({ options, terminal }: Session, plan: StackPlan, started: Operation) {
  const print = options.quiet ? () => {} : terminal.err
  const isPlain = options.verb === 'up' && !options.isBrief
  const output: string[] = []
  const printed = new Map<number | string, string>()
  const starts = new Map<number, { readonly atMs: number; readonly line: number }>()
  let current = started
  const isNew = (key: number | string, value = ''): boolean =>
    printed.get(key) !== value && printed.set(key, value).has(key)
  const printWarnings = (warnings: readonly string[]): void => {
    for (const text of warnings)
      if (!plan.findings.some(({ message }) => text.includes(message)))
        terminal.err({ text: `Warning: ${text}`, color: 'yellow' })
  }
  // The log starts with the status, followed by warnings, such as a revision that could not be shared.
  printWarnings(started.log.slice(1).map(({ text }) => text))

  function printChange({ title, state, detail, facts }: OperationStep): void {
    const text = state === 'done' ? detail || 'Done' : detail
    // The log has the output of builds and the result of each step.
    if (text === '' || (isPlain && (facts?.isBuild || !['waiting', 'running'].includes(state)))) return
    // Ignore the seconds when looking for repeated lines. Otherwise a countdown would print a line per second.
    if (isNew(title, text.replaceAll(/\d+ s\b/g, '')))
      print({ text: `${title}: ${text}`, color: state === 'failed' ? 'red' : undefined })
  }

  function printResult(step: OperationStep, index: number, line: number): void {
    const { title, state, facts } = step
    if (state === 'waiting' || !isNew(index, state)) return
    const start = starts.get(index) ?? { atMs: Date.now(), line }
    starts.set(index, start)
    printWarnings(facts?.warnings ?? [])
    const isFailed = state === 'failed'
    // Parallel builds mark their lines with their first service.
    const prefix = facts?.build && plan.builds?.[1] ? `${facts.build.services[0]}: ` : ''
    for (const text of isFailed && facts?.isBuild ? output.slice(start.line) : [])
      if (text.startsWith(prefix)) terminal.err(`  | ${text.slice(prefix.length)}`)
    const result = isFailed ? `✖ ${title}` : state === 'done' ? describeResult(step) : null
    if (result === null) return
    const seconds = ((Date.now() - start.atMs) / 1000).toFixed(1).padStart(5)
    print({
      text: `${toProjectNames(result, plan).padEnd(RESULT_WIDTH)} ${seconds} s`,
      color: isFailed ? 'red' : undefined,
    })
  }

  function update(operation: Operation): void {
    const { log, steps, advice = [], error } = operation
    const [last, line] = [current.log.at(-1), output.length]
    current = operation
    // An error is printed once, at the end.
    const errors = [error?.message, ...steps.map(({ state, detail }) => state === 'failed' && detail)]
    for (const { text } of log.slice(
      log.findLastIndex(({ at, text }) => at === last?.at && text === last.text) + 1,
    ))
      if (!errors.some((each) => each && text.endsWith(each))) output.push(text)
    if (isPlain) print(...output.splice(0))
    steps.forEach((step, index) => (options.isBrief ? printResult(step, index, line) : printChange(step)))
    for (const { text } of options.verb === 'up' ? advice : []) if (isNew(text)) print(`Note: ${text}`)
  }

  function describe(): string {
    const running = current.steps.filter(({ state }) => state === 'running')
    const parts = running.flatMap(({ title, detail, facts }) =>
      detail ? `${title}: ${detail}` : facts?.isBuild ? title : [],
    )
    return toProjectNames(parts.join('; ') || current.detail || 'Deploying', plan)
  }
  return { update, describe, getOperation: () => current }
}

/** Returns null for a step that matters only if it fails or has to wait. */
function describeResult({ detail, facts = {} }: OperationStep): string | null {
  const { build, sentBytes, copiedTo, services = [], outcome, tasks } = facts
  const upload = sentBytes ? `, sent ${formatPreciseBytes(sentBytes)}` : ''
  if (build) return `✔ Built ${joinNames(build.services)} on ${build.node}${upload}`
  // The detail names the nodes that did not get an image.
  if (copiedTo && detail) return `! Copied to ${pluralize(copiedTo.length, 'node')}. ${detail}`
  if (copiedTo?.length) return `✔ Copied to ${pluralize(copiedTo.length, 'node')}`
  const hasCount = tasks && tasks.total !== 1 && outcome !== 'completed'
  return outcome
    ? `✔ ${services[0]} ${outcome}${hasCount ? `, ${tasks.done} of ${tasks.total} running` : ''}`
    : null
}

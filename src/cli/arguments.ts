// Parses the `swarmdeck` command line. The options of subcommands, such as `serve`, are passed on unparsed.
import { parseArgs } from 'node:util'
import { findClosest } from '#core/compose/validate/typoSuggestions.ts'

export const usage = `Usage: swarmdeck [options]         open Swarmdeck in a window, or in the browser without Electron
       swarmdeck up                build and deploy the Compose project in this folder
       swarmdeck ps                list its services
       swarmdeck logs              show their logs
       swarmdeck exec SERVICE CMD  run a command in a service's task
       swarmdeck run SERVICE CMD   run a command in a temporary task
       swarmdeck down              remove the project's stack
       swarmdeck plan STACK        show what a deploy would change (swarmdeck plan --help)
       swarmdeck deploy STACK      deploy a stack and wait for the result
       swarmdeck history [STACK]   list a stack's revisions
       swarmdeck rollback [STACK]  deploy an earlier revision
       swarmdeck status [STACK]    show the health of a swarm or stack
       swarmdeck serve [options]   run the browser host with its REST API (swarmdeck serve --help)
       swarmdeck service install   install it as a systemd service (swarmdeck service --help)
  --demo       open the demo swarm
  --data DIR   folder for the database and the log
  --version    show the version
  --help       show this help`

/**
 * `port`, `token`, `token-file`, `key-file` and `listen` apply only if Swarmdeck falls back to the browser.
 */
const options = {
  demo: { type: 'boolean' },
  data: { type: 'string' },
  port: { type: 'string' },
  token: { type: 'string' },
  'token-file': { type: 'string' },
  'key-file': { type: 'string' },
  listen: { type: 'string' },
  version: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
} as const

const COMPOSE_VERBS = ['ps', 'logs', 'exec', 'run', 'down'] as const
const STACK_VERBS = ['up', 'plan', 'deploy', 'history', 'rollback', 'status', ...COMPOSE_VERBS] as const
/** Docker and Compose take these options before the command. Each has a value. */
const LEADING_OPTION =
  /^(?:(-[Hfp])=?(.*)|(--(?:host|context|cluster|file|project-name|env-file|profile))(?:=(.*))?)$/s
export type StackVerb = (typeof STACK_VERBS)[number]

export type Command =
  | { readonly kind: 'stack'; readonly verb: StackVerb; readonly args: readonly string[] }
  | { readonly kind: 'open'; readonly forWindow: readonly string[]; readonly forBrowser: readonly string[] }
  | { readonly kind: 'serve'; readonly args: readonly string[] }
  | { readonly kind: 'service'; readonly args: readonly string[] }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  | { readonly kind: 'refused'; readonly reason: string }

/** @param args the arguments after the executable's name */
export function parseCommand(args: readonly string[]): Command {
  const [verb, ...rest] = args
  if (verb === 'serve' || verb === 'service') return { kind: verb, args: rest }
  const leading: string[] = []
  let verbIndex = 0
  for (let match; (match = LEADING_OPTION.exec(args[verbIndex] ?? '')); verbIndex += 1) {
    const [, short, attached, long, value] = match
    // After `logs`, -f means follow.
    leading.push(
      short === '-f' ? '--file' : (short ?? long ?? ''),
      attached || (value ?? args[++verbIndex] ?? ''),
    )
  }
  // `swarmdeck stack deploy` is accepted too, so that a script only needs to replace the word `docker`.
  const hasStackWord = args[verbIndex] === 'stack'
  const stackVerb = STACK_VERBS.find((each) => each === args[hasStackWord ? verbIndex + 1 : verbIndex])
  if (stackVerb !== undefined && !(hasStackWord && COMPOSE_VERBS.some((each) => each === stackVerb)))
    return {
      kind: 'stack',
      verb: stackVerb,
      args: [...leading, ...args.slice(verbIndex + (hasStackWord ? 2 : 1))],
    }
  if (hasStackWord)
    return { kind: 'refused', reason: 'The stack commands are plan, deploy, history, rollback and status.' }
  const { values, tokens } = parseArgs({
    args: [...args],
    options,
    strict: false,
    allowPositionals: true,
    tokens: true,
  })
  const switches: string[] = []
  for (const token of tokens) {
    if (token.kind === 'positional') {
      return {
        kind: 'refused',
        reason: describeUnknown('command', token.value, ['serve', 'service', ...STACK_VERBS]),
      }
    }
    if (token.kind !== 'option') continue
    if (isKnownOption(token.name)) {
      const takesValue = options[token.name].type === 'string'
      if (takesValue !== (token.value !== undefined)) {
        return {
          kind: 'refused',
          reason: `--${token.name} takes ${takesValue ? 'a value' : 'no value'}.`,
        }
      }
    } else if (chromiumSwitch.test(token.rawName)) {
      switches.push(token.value === undefined ? token.rawName : `${token.rawName}=${token.value}`)
    } else {
      const known = Object.keys(options).map((name) => `--${name}`)
      return { kind: 'refused', reason: describeUnknown('option', token.rawName, known) }
    }
  }
  if (values.help === true) return { kind: 'help' }
  if (values.version === true) return { kind: 'version' }
  const given = (...names: readonly (keyof typeof options)[]): string[] =>
    names.flatMap((name) => {
      const value = values[name]
      return value === undefined ? [] : [typeof value === 'string' ? `--${name}=${value}` : `--${name}`]
    })
  return {
    kind: 'open',
    forWindow: [...given('demo', 'data'), ...switches],
    forBrowser: given('demo', 'data', 'port', 'token', 'token-file', 'key-file', 'listen'),
  }
}

/** Chromium and Electron switches, such as --disable-gpu, are passed through. */
const chromiumSwitch =
  /^--(no-sandbox|in-process-gpu|lang|proxy-.*|(disable|enable|force|ignore|inspect|log|ozone|remote|use)(-.*)?)$/

const isKnownOption = (name: string): name is keyof typeof options => Object.hasOwn(options, name)

export function describeUnknown(kind: string, given: string, known: readonly string[]): string {
  const suggestion = findClosest(given, known)
  return `Unknown ${kind} ${given}.${suggestion === null ? '' : ` Did you mean ${suggestion}?`}`
}

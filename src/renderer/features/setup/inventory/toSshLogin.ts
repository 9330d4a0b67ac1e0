// Converts a host's Ansible variables to the SSH login that Ansible would use.
import { shellWords } from '#shared/text/shellWords.ts'
import { parseSshCommand, type ParsedAddress, type ParsedHop } from '#shared/text/sshAddress.ts'
import type { Variables } from './inventory.ts'

export interface ParsedHost extends ParsedAddress {
  readonly jump: readonly (ParsedHop & { readonly keyPath?: string | null })[]
}

/** In the order in which Ansible passes them to ssh, where the first value of an option wins. */
const SETTINGS = [
  { keys: ['ansible_ssh_args'] },
  { keys: ['ansible_ssh_port', 'ansible_port'], flag: '-p' },
  { keys: ['ansible_ssh_private_key_file', 'ansible_private_key_file'], flag: '-i' },
  { keys: ['ansible_ssh_user', 'ansible_user'], flag: '-l' },
  { keys: ['ansible_ssh_common_args'] },
  { keys: ['ansible_ssh_extra_args'] },
  { keys: ['ansible_ssh_host', 'ansible_host', 'inventory_hostname'], flag: '--' },
]
/** These options change neither the route nor the credentials. */
const HARMLESS_OPTION =
  /^(Control|ServerAlive|Connect|StrictHostKey|UserKnownHosts|ForwardAgent|IdentitiesOnly|LogLevel)/i

/**
 * Returns the login, an error message, or null if the host does not use SSH.
 * @param note receives a message for each login setting that is ignored
 */
export function toSshLogin(
  name: string,
  hostVariables: Variables,
  note: (reason: string) => void,
): ParsedHost | string | null {
  const variables = new Map([...hostVariables, ['inventory_hostname', name]])
  const connection = variables.get('ansible_connection') || 'ssh'
  if (!/(ssh|smart|paramiko)$/.test(connection)) {
    note(`Skipped, because ansible_connection is ${connection}, not ssh.`)
    return null
  }
  for (const [key, value] of variables) {
    if (/^ansible_/i.test(key) && key !== key.toLowerCase()) note(`${key} is ignored. Write it in lowercase.`)
    else if (/^ansible_\w*pass(word|phrase)?$/.test(key))
      note(`${key} is ignored. The check asks for it if needed.`)
    else if (/^ansible_(ssh_)?private_key$/.test(key))
      note(`${key} is ignored. Use a key file or an SSH agent.`)
    else if (key === 'ansible_become_method' && !value.endsWith('sudo'))
      note(`${key} is ignored. Swarmdeck uses sudo.`)
  }
  const args: string[] = []
  for (const { keys, flag } of SETTINGS) {
    const key = keys.find((each) => variables.get(each))
    if (key === undefined) continue
    const value = (variables.get(key) ?? '').replaceAll(
      /\{\{\s*(\w+)\s*\}\}/g,
      (template, other: string) => variables.get(other) ?? template,
    )
    if (/\{[{%]|^\$ANSIBLE_VAULT/.test(value))
      return `Swarmdeck cannot evaluate ${key}. Replace the template or encrypted text with its value.`
    const parsed = flag === undefined ? shellWords(value) : { words: [flag, value] }
    if ('problem' in parsed) return `${key}: ${parsed.problem}`
    // A stray word among the options would be read as the host.
    if (flag === undefined && typeof parseSshCommand(parsed.words) !== 'string')
      return `${key} must contain only ssh options. Check its quotes.`
    const checked = parseSshCommand([...parsed.words, 'host'])
    if (typeof checked === 'string') return `${key} is not valid. ${checked}`
    args.push(...parsed.words)
  }
  return parseArguments(args, note)
}

/** Converts `ProxyCommand=ssh -W %h:%p HOST` to a jump host. */
function parseArguments(args: readonly string[], note: (reason: string) => void): ParsedHost | string {
  const proxyCommands: string[] = []
  const login = parseSshCommand(args, (option, value) => {
    if (option.toLowerCase() === 'proxycommand') proxyCommands.push(value)
    else if (option !== '-W' && !HARMLESS_OPTION.test(option)) note(`The ssh option ${option} is ignored.`)
  })
  const [command = 'none'] = proxyCommands
  if (typeof login === 'string' || command === 'none') return login
  const parsed = shellWords(command)
  if ('problem' in parsed || !/^(\S*\/)?ssh\s.*-\w*W\s*["'[]*%h\]?:%p/.test(command))
    return 'Only a ProxyCommand like “ssh -W %h:%p HOST” can be read here. Move this command to ~/.ssh/config.'
  const proxy = parseArguments(parsed.words.slice(1), note)
  if (typeof proxy === 'string') return `Invalid jump host: ${proxy}`
  const { jump, ...hop } = proxy
  return { ...login, jump: [...jump, hop] }
}

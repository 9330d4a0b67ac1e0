// A small read-only shell for trying terminals in the demo. It supports a few basic commands.
import { shellWords } from '#shared/text/shellWords.ts'
import { filesOf, type DemoFiles } from './containerFiles.ts'
import type { DemoTask } from './swarmObjectSchemas.ts'

export interface ShellOptions {
  readonly task: DemoTask
  /** The task name, such as `shop_web.1`. */
  readonly name: string
  readonly serviceName: string
  readonly user: string
  /** If set, the shell runs this script and exits. Commands are separated by `;`, `&&` or newlines. */
  readonly script?: string
  readonly folder?: string
  readonly print: (text: string) => void
  readonly onEnd: (code: number) => void
}

const bold = (text: string): string => `\x1b[1;34m${text}\x1b[0m`
const prompt = (user: string, folder: string): string =>
  `\x1b[36m${folder} ${user === 'root' ? '#' : '$'}\x1b[0m `

const help = 'cat cd clear date echo env exit help hostname id ls ps pwd sleep uname uptime whoami'

const sleepMs = (seconds = '0'): number => Math.min(Number(seconds) * 1000, 86_400_000) || 0

export class DemoShell {
  readonly #options: ShellOptions
  readonly #history: string[] = []
  #line = ''
  #folder: string
  #historyOffset = 0
  #escape = ''
  #sleepTimer: NodeJS.Timeout | null = null
  #hasExited = false

  constructor(options: ShellOptions) {
    this.#options = options
    this.#folder = options.folder ?? '/app'
    if (options.script !== undefined) {
      this.#runScript(options.script.split(/(;|&&|\n)/), 0)
      return
    }
    options.print(
      `\x1b[90mThis shell is simulated: the demo swarm has no real containers. "help" lists its commands.\x1b[0m\r\n`,
    )
    this.#prompt()
  }

  /** The foreground program, or null at the prompt. */
  get program(): string | null {
    return this.#sleepTimer === null ? null : 'sleep'
  }

  type(text: string): void {
    for (const key of text) if (!this.#hasExited) this.#handleKey(key)
  }

  end(code: number): void {
    if (this.#hasExited) return
    this.#hasExited = true
    if (this.#sleepTimer !== null) clearTimeout(this.#sleepTimer)
    this.#options.onEnd(code)
  }

  #handleKey(key: string): void {
    const { print } = this.#options
    if (key === '\x03') {
      if (this.#sleepTimer !== null) clearTimeout(this.#sleepTimer)
      this.#sleepTimer = null
      print('^C\r\n')
      return this.#prompt()
    }
    if (this.#sleepTimer !== null) return
    if (this.#escape !== '' || key === '\x1b') return this.#handleEscapeSequence(key)
    if (key === '\r' || key === '\n') {
      print('\r\n')
      const line = this.#line.trim()
      if (line !== '') this.#history.push(line)
      this.#run(line)
    } else if (key === '\x7f' || key === '\b') {
      if (this.#line === '') return
      this.#line = this.#line.slice(0, -1)
      print('\b \b')
    } else if (key === '\x04') {
      if (this.#line === '') this.end(0)
    } else if (key === '\x15') this.#replace('')
    else if (key === '\x0c') {
      print(`\x1b[H\x1b[2J${prompt(this.#options.user, this.#folder)}${this.#line}`)
    } else if (key >= ' ') {
      this.#line += key
      print(key)
    }
  }

  /** Handles an escape sequence. Only the up and down arrow keys are supported. */
  #handleEscapeSequence(key: string): void {
    this.#escape += key
    if (this.#escape.length < 3 || !/[A-Za-z~]/.test(key)) return
    if (this.#escape.endsWith('A')) this.#recall(1)
    else if (this.#escape.endsWith('B')) this.#recall(-1)
    this.#escape = ''
  }

  #recall(step: number): void {
    this.#historyOffset = Math.max(0, Math.min(this.#history.length, this.#historyOffset + step))
    this.#replace(this.#historyOffset === 0 ? '' : (this.#history.at(-this.#historyOffset) ?? ''))
  }

  #replace(line: string): void {
    this.#line = line
    this.#options.print(`\r\x1b[K${prompt(this.#options.user, this.#folder)}${line}`)
  }

  #prompt(): void {
    this.#line = ''
    this.#historyOffset = 0
    this.#options.print(prompt(this.#options.user, this.#folder))
  }

  #run(line: string): void {
    const [command = '', ...args] = line.split(/\s+/)
    if (command === 'exit') return this.end(Number(args[0] ?? 0) & 255)
    if (command === 'sleep') {
      this.#sleepTimer = setTimeout(() => {
        this.#sleepTimer = null
        this.#prompt()
      }, sleepMs(args[0])).unref()
      return
    }
    const output = this.#execute(command, args)
    if (output !== '') this.#options.print(`${output.replaceAll('\n', '\r\n')}\r\n`)
    this.#prompt()
  }

  /** The array alternates between commands and separators, as in `['ls', '&&', 'pwd']`. */
  #runScript([line = '', separator, ...rest]: readonly string[], lastCode: number): void {
    const split = shellWords(line)
    const [command = '', ...args] = 'words' in split ? split.words : [line.trim()]
    const next = (code: number): void =>
      separator === undefined || (separator === '&&' && code !== 0)
        ? this.end(code)
        : this.#runScript(rest, code)
    if (command === '') return next(lastCode)
    if (command === 'exit') return this.end(Number(args[0] ?? lastCode) & 255)
    if (command === 'sleep') {
      this.#sleepTimer = setTimeout(() => next(0), sleepMs(args[0])).unref()
      return
    }
    const output = this.#execute(command, args)
    if (output !== '') this.#options.print(`${output}\n`)
    if (output !== `sh: ${command}: not found`)
      return next(output.endsWith('No such file or directory') ? 1 : 0)
    this.#options.print(`The demo has no real containers. It simulates: ${help}\n`)
    next(127)
  }

  #execute(command: string, args: readonly string[]): string {
    const { task, name, serviceName, user } = this.#options
    const path = args.find((word) => !word.startsWith('-')) ?? ''
    switch (command) {
      case '':
        return ''
      case 'help':
        return `Simulated commands: ${help}`
      case 'ls': {
        const resolvedPath = this.#resolve(path)
        const names = this.#files.list(resolvedPath)
        if (names === null)
          return this.#files.get(resolvedPath) ? path : `ls: ${path}: No such file or directory`
        const isFolder = (name: string): boolean =>
          this.#files.get(`${resolvedPath === '/' ? '' : resolvedPath}/${name}`)?.kind === 'folder'
        return names.map((name) => (isFolder(name) ? bold(name) : name)).join('  ')
      }
      case 'cd': {
        const to = this.#resolve(path || '/app')
        if (this.#files.list(to) === null) return `sh: cd: can't cd to ${path}: No such file or directory`
        this.#folder = to
        return ''
      }
      case 'cat':
        return (
          this.#files.get(this.#resolve(path))?.content.toString('utf8').trimEnd() ??
          `cat: can't open '${path}': No such file or directory`
        )
      case 'env':
        return [
          `HOSTNAME=${shortId(task)}`,
          'HOME=/root',
          'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
          `SERVICE=${serviceName}`,
          'TERM=xterm-256color',
          `PWD=${this.#folder}`,
        ].join('\n')
      case 'ps':
        return [
          'PID   USER     TIME  COMMAND',
          `    1 ${user.padEnd(8)}  0:42 ${serviceName.split('_').at(-1) ?? 'server'}`,
          `   38 ${user.padEnd(8)}  0:00 sh`,
          `   71 ${user.padEnd(8)}  0:00 ps`,
        ].join('\n')
      case 'echo':
        return args.join(' ')
      case 'pwd':
        return this.#folder
      case 'whoami':
        return user
      case 'id':
        return user === 'root' ? 'uid=0(root) gid=0(root)' : `uid=1000(${user}) gid=1000(${user})`
      case 'hostname':
        return shortId(task)
      case 'uname':
        return args.includes('-a') ? `Linux ${shortId(task)} 6.1.0 #1 SMP x86_64 Linux` : 'Linux'
      case 'date':
        return new Date().toUTCString()
      case 'uptime':
        return ` up ${name}: simulated`
      case 'clear':
        this.#options.print('\x1b[H\x1b[2J')
        return ''
      default:
        return `sh: ${command}: not found`
    }
  }

  get #files(): DemoFiles {
    return filesOf(this.#options.task, this.#options.serviceName)
  }

  #resolve(path: string): string {
    return this.#files.resolve(path.startsWith('/') ? path : `${this.#folder}/${path}`)
  }
}

const shortId = (task: DemoTask): string => (task.containerId ?? task.id).slice(0, 12)

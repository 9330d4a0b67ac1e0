import { describe, expect, test } from 'vitest'
import { isProgramMissing, planSpawn, runProcess, sanitizeShellVariable } from './processes.ts'

describe('on Windows', () => {
  const env = { Path: '.;"C:\\Program Files\\Git\\cmd";C:\\Cloud SDK\\bin', SystemRoot: 'D:\\Win' }
  const options = { platform: 'win32', env, cwd: 'C:\\clone' } as const
  const files = [
    'git.exe',
    'C:\\clone\\git.exe',
    'C:\\Program Files\\Git\\cmd\\git.exe',
    'C:\\Cloud SDK\\bin\\docker-credential-gcloud.cmd',
  ]
  const exists = (path: string): boolean => files.includes(path)
  const viaCmd = (line: string) => ({
    file: 'D:\\Win\\System32\\cmd.exe',
    args: ['/d', '/s', '/c', `"${line}"`],
    windowsVerbatimArguments: true,
  })

  test('a command line keeps its quotes', () => {
    const shell = '"C:\\Program Files\\t\\n.cmd" "a b"'
    expect(planSpawn({ shell }, options)).toEqual(viaCmd(shell))
  })

  test('a program comes from PATH, never from the working directory', () => {
    expect(planSpawn(['git', 'log'], options, exists)).toEqual({ file: files[2], args: ['log'] })
    expect(planSpawn(['ssh'], options, exists).file).toBe('D:\\Win\\System32\\ssh.exe')
  })

  test('a batch file runs in cmd.exe, and only with arguments that cmd.exe does not interpret', () => {
    expect(planSpawn(['docker-credential-gcloud', 'get'], options, exists)).toEqual(
      viaCmd(`"${files[3]}" get`),
    )
    expect(() => planSpawn(['docker-credential-gcloud', 'a&b'], options, exists)).toThrow('batch file')
  })

  test('a variable cannot add commands to a command line', () => {
    const text = 'disk at 85%: "db" & more\n> x'
    expect(sanitizeShellVariable(text, 'win32')).toBe("disk at 85%: 'db'   more   x")
    expect(sanitizeShellVariable(text, 'linux')).toBe(text)
  })
})

describe('runProcess', () => {
  const { env } = process
  const node = (script: string) => ({ shell: `"${process.execPath}" -e "${script}"` })

  test('passes input, and returns output and exit code', async () => {
    const script = "process.stdin.pipe(process.stdout); console.error('warning'); process.exitCode = 3"
    expect(await runProcess(node(script), { env, input: 'héllo' })).toEqual({
      code: 3,
      stdout: 'héllo',
      stderr: 'warning\n',
      stopped: false,
    })
  })

  test('rejects if the program is missing', async () => {
    await expect(runProcess(['swarmdeck-missing-program'], { env })).rejects.toSatisfy(isProgramMissing)
  })

  test('a timeout also stops the programs that a shell started', { tags: 'posix' }, async () => {
    const shell = "(trap 'echo stopped; exit' TERM; sleep 60 & wait) & wait"
    expect(await runProcess({ shell }, { env, timeoutMs: 500 })).toMatchObject({
      stdout: 'stopped\n',
      stopped: true,
    })
  })
})

// Runs `swarmdeck exec` as a process, with real pipes, signals and pseudo-terminals.
import { execFile, execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { writeFiles } from '#testing/stacks/projectFolder.ts'

const CLI = `${process.execPath} ${join(import.meta.dirname, '../../../src/cli/index.ts')}`
const EXEC = `${CLI} exec -p shop`
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000, interval: 200 })

describe.skipIf(!canStartLab)('exec', { timeout: 180_000 }, () => {
  let lab: FreshLab
  let home = ''
  const ssh = (port = 22) => `ssh://root@${lab.address('node1')}:${port}`
  function socket(): string {
    const [parent = ''] = readFileSync(join(lab.folder, 'node1/pid'), 'utf8').split(' ')
    const init = execFileSync('pgrep', ['-P', parent], { encoding: 'utf8' }).trim()
    return `unix:///proc/${init}/root/run/docker.sock`
  }
  const inTask = (script: string, node = 'node2') =>
    lab.exec(node, 'sh', '-c', 'docker exec $(docker ps -qf name=shop_) sh -c "$1"', 'sh', script)
  const waitForFile = (name: string, node?: string) => eventually(() => inTask(`test -e /${name}`, node))

  function start(script: string, host = ssh()) {
    const env = {
      HOME: home,
      PATH: process.env['PATH'],
      DOCKER_HOST: host,
      SHELL: '/bin/bash',
      TERM: 'xterm',
    }
    const ended = Promise.withResolvers<{ code: number | null; out: string; err: string }>()
    const child = execFile('bash', ['-o', 'pipefail', '-c', script], { cwd: home, env }, (_, out, err) =>
      ended.resolve({ code: child.exitCode, out, err }),
    )
    return { child, ended: ended.promise }
  }
  function run(script: string, host?: string) {
    const { child, ended } = start(script, host)
    child.stdin?.end()
    return ended
  }
  const success = (out = '') => ({ code: 0, out, err: '' })
  const failure = (code: number, text: RegExp) => ({ code, out: '', err: expect.stringMatching(text) })

  /** Opens a shell in the task. The local terminal's settings are printed before and after it. */
  async function openTerminal() {
    const local = `tty >tty; stty rows 30 cols 100; stty -g; sh -c 'echo $$ >pid; exec ${EXEC} web sh'; echo code=$?; stty -g`
    writeFileSync(join(home, 'local.sh'), local)
    const { child, ended } = start(`exec script -qc 'bash local.sh' /dev/null`)
    let screen = ''
    child.stdout?.on('data', (text: string) => (screen += text))
    const type = (keys: string, expected: string) => {
      screen = ''
      child.stdin?.write(keys)
      return eventually(() => expect(screen).toContain(expected))
    }
    await type('', ' # ')
    async function expectRestored(code: number) {
      const { out } = await ended
      const settings = out.match(/(\w+:){10,}\w+/g)
      expect(out).toContain(`code=${code}\r`)
      expect(settings).toEqual([settings?.[0], settings?.[0]])
      return out
    }
    return { type, expectRestored }
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
    home = mkdtempSync(join(tmpdir(), 'swarmdeck-exec-'))
    writeFiles(home, { '.ssh/config': `IdentityFile ${lab.key}\n` })
    writeFileSync(join(home, 'random'), randomBytes(20_000_000))
    for (const [name, node] of [
      ['local', 'node1'],
      ['web', 'node2'],
    ] as const) {
      const key = readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')
      appendFileSync(
        join(home, '.ssh/known_hosts'),
        `${lab.address(node)},[${lab.address(node)}]:2222 ${key}`,
      )
      const options = `--label com.docker.stack.namespace=shop --constraint node.hostname==${node} --restart-delay 1s`
      await lab.exec(
        'node1',
        'sh',
        '-c',
        `docker service create -q --name shop_${name} ${options} registry.lab:5000/web:1.0`,
      )
    }
  }, 300_000)
  afterAll(async () => {
    rmSync(home, { recursive: true, force: true })
    await lab.down()
  })

  test.each([
    ['SSH', 'web', () => ssh()],
    ['dial-stdio', 'web', () => ssh(2222)],
    ['a local socket', 'local', socket],
  ])('passes binary data unchanged over %s', async (_, service, toHost) => {
    const echo = `${EXEC} ${service} sh -c 'cat >/copy; sleep 1; cat /copy; cat /copy >&2; exit 7'`
    const script = `cat random | ${echo} 2>err | cat >out; echo $?; cmp random out && cmp random err`
    expect(await run(script, toHost())).toEqual(success('7\n'))
    expect(await run(`${EXEC} ${service} head -n1 < <(yes)`, toHost())).toEqual(success('y\n'))
  })

  test('passes on the options, and output that looks like Docker’s error', async () => {
    const line = `A=1 ${EXEC} -e A -e B=2 -e C -u 1000 -w /tmp web sh -c 'printf "OCI runtime exec failed $A $B \${C-unset} $(id -u) $PWD\\r\\n"; exit 127'`
    expect(await run(line)).toEqual({
      code: 127,
      out: 'OCI runtime exec failed 1 2 unset 1000 /tmp\r\n',
      err: '',
    })
  })

  test('a slow reader gets the end of the output', async () => {
    // The command exits as soon as a write blocks, so that Docker's buffers are still full.
    const fill = `i=0; while busybox timeout 1 head -c 4096 /dev/zero; do i=$((i+1)); done; echo $((i*4096)) >/sent`
    const { child, ended } = start(
      `exec 3<&0; ${EXEC} web sh -c '${fill}' </dev/null 2>/dev/null | (read <&3; wc -c)`,
    )
    await waitForFile('sent')
    await inTask('sleep 4')
    child.stdin?.end('\n')
    expect(await ended).toEqual(success(await inTask('cat /sent')))
  })

  test('a closed pipe stops the command', async () => {
    expect(await run(`${EXEC} web busybox yes | head -n1`)).toEqual({ code: 141, out: 'y\n', err: '' })
    expect(await inTask('ps')).not.toContain('yes')
    expect(await run(`${EXEC} web echo >/dev/full`)).toEqual(failure(1, /incomplete.*ENOSPC/))
  })

  test('a failed read or Ctrl+C stops the command instead of closing its input', async () => {
    const command = `${EXEC} web sh -c 'touch /started; cat; touch /committed'`
    expect(await run(`${command} </`)).toEqual(failure(1, /input could not be read/))
    await inTask('rm -f /started')
    const { ended } = start(`set -m; sleep 100 | (trap : INT; ${command}; echo $?) & jobs -p >group; wait; :`)
    await waitForFile('started')
    process.kill(-Number(readFileSync(join(home, 'group'), 'utf8')), 'SIGINT')
    expect((await ended).out).toBe('130\n')
    expect(await inTask('ls /; ps')).not.toContain('committed')
  })

  test('--timeout does not limit the command', async () => {
    expect(await run(`${EXEC} --timeout 8s web sleep 10`)).toEqual(success())
  })

  test('explains why a command cannot start', async () => {
    expect(await run(`${EXEC} web bash`)).toEqual(failure(127, /has no bash\.\n.*run sh/))
    expect(await run(`HOME=$PWD/other ${EXEC} web id`, socket())).toEqual(
      failure(1, /on node2, which cannot be reached[^]*known_hosts/),
    )
    const pinned = `${EXEC} --host-key ${lab.fingerprint('node1')} web id`
    expect(
      await run(`cp -a .ssh kept; rm .ssh/known_hosts; ${pinned}; code=$?; cp kept/* .ssh; exit $code`),
    ).toEqual(failure(1, /on node2, which cannot be reached.*\n.*then add the key/))
  })

  test('a terminal has its size, keys and exit code', async () => {
    const { type, expectRestored } = await openTerminal()
    await type('echo $TERM $(busybox stty size)\r', 'xterm 30 100')
    await run('stty -F $(cat tty) rows 40 cols 120')
    await type('sleep 1; busybox stty size\r', '40 120')
    await type(`busybox stty -opost; printf '1\\n2'; busybox stty opost\r`, '1\n2')
    await type('echo $((6*7)); sleep 1000\r', '42')
    await type('\u0003', ' # ')
    await type('(exit 3)\r', ' # ')
    await type('\u0004', 'code=')
    await expectRestored(3)
  })

  test.each([
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ])('%s restores the terminal and hangs up', async (signal, code) => {
    const { type, expectRestored } = await openTerminal()
    await type('echo $((6*7)); sleep 1000\r', '42')
    process.kill(Number(readFileSync(join(home, 'pid'), 'utf8')), signal)
    expect(await expectRestored(code)).toContain('\u001B[?1049l')
    expect(await inTask('ps')).not.toMatch(/sleep 100[0]/)
  })

  test.each([
    ['SSH session', 22, () => lab.exec('node2', 'sh', '-c', 'kill -9 $(pgrep -f "^sshd(-session)?: root")')],
    ['dial-stdio', 2222, () => lab.exec('node2', 'sh', '-c', 'kill -9 $(pgrep -f "^docker .*dial-stdio")')],
    ['container', 22, () => lab.exec('node2', 'sh', '-c', 'docker rm -f $(docker ps -qf name=shop_)')],
  ])('a killed %s is not a success', async (name, port, kill) => {
    const file = name.replace(' ', '')
    // `cat` exits with 0 when the connection closes.
    const { ended } = start(`${EXEC} web sh -c 'touch /${file}; cat'`, ssh(port))
    await waitForFile(file)
    await kill()
    const { code, err } = await ended
    expect(`${code} ${err}`).toMatch(name === 'container' ? /^137 $|^1 .*container stopped/ : /^1 .*was lost/)
    await eventually(() =>
      lab.exec('node1', 'sh', '-c', 'docker service ps shop_web | grep "Running  *Running"'),
    )
  })

  test('a lost connection ends the terminal, and the node is then reported as unreachable', async () => {
    const { expectRestored } = await openTerminal()
    await lab.lab('cut', 'node2')
    expect(await expectRestored(1)).toContain('was lost')
    expect(await run(`${EXEC} web id`)).toEqual(failure(1, /node2/))
  })
})

// Checks the steps that `swarmdeck service install` generates. alwaysOn.lab.ts runs them with systemd.
import childProcess, { spawnSync } from 'node:child_process'
import fs, { writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { stub } from '#testing/stub.ts'
import {
  toShellScript,
  installSteps,
  runServiceCommand,
  uninstallSteps,
  type HostInfo,
} from './systemdService.ts'

const host: HostInfo = {
  node: '/usr/bin/node',
  script: '/usr/lib/node_modules/swarmdeck/out/main/cli.js',
  hasAccount: () => false,
  hasGroup: () => true,
  isWorldReadable: () => true,
}
const script = (overrides: Partial<HostInfo> = {}) =>
  toShellScript(installSteps({ port: 7780, user: 'swarmdeck' }, { ...host, ...overrides }))

it('runs Swarmdeck from its install location, as an account with Docker access', () => {
  expect(script()).toMatchInlineSnapshot(`
    "useradd --system --user-group --home-dir /var/lib/swarmdeck --shell /bin/sh --groups docker swarmdeck
    cat > /etc/systemd/system/swarmdeck.service <<'END'
    [Unit]
    Description=Swarmdeck
    Wants=network-online.target
    After=network-online.target docker.service

    [Service]
    # Its folder exists once systemctl returns.
    Type=exec
    User=swarmdeck
    SupplementaryGroups=docker
    # glibc otherwise keeps freed memory in a separate pool for each thread.
    Environment=MALLOC_ARENA_MAX=1
    # For HTTPS_PROXY and other variables. The file is optional.
    EnvironmentFile=-/etc/default/swarmdeck
    StateDirectory=swarmdeck
    StateDirectoryMode=0700
    ExecStart=/usr/bin/node /usr/lib/node_modules/swarmdeck/out/main/cli.js serve --port 7780 --data %S/swarmdeck/data --key-file %S/swarmdeck/key --token-file %S/swarmdeck/token
    Restart=always
    RestartSec=5
    # Swarmdeck needs its SSH child processes to restart services that a running backup has stopped.
    KillMode=mixed
    TimeoutStopSec=90

    [Install]
    WantedBy=multi-user.target
    END
    systemctl daemon-reload
    systemctl enable swarmdeck.service
    systemctl restart swarmdeck.service
    runuser -u swarmdeck -- sh -c 'umask 077; cd ~swarmdeck && mkdir -p .ssh && { [ -e .ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N "" -C "swarmdeck@$(uname -n)" -f .ssh/id_ed25519; } || true'"
  `)
})

it('omits the docker group if it does not exist', () => {
  expect(script({ hasGroup: () => false })).not.toMatch(/groups[ =]docker/i)
})

it(
  'copies Swarmdeck if its path is unreadable or unsafe for systemd, and keeps an existing account',
  { tags: 'linux' },
  () => {
    const home = { node: '/home/ana/my node/bin/node', script: '/home/ana/sw/out/main/cli.js' }
    const output = script({
      ...home,
      hasAccount: () => true,
      isWorldReadable: (path) => !path.startsWith('/home/ana/sw'),
    })
    expect(output).not.toContain('useradd')
    expect(output).toContain("cp -L '/home/ana/my node/bin/node' /usr/local/lib/swarmdeck/bin/node")
    expect(output).toContain('cp -RL /home/ana/sw/out /usr/local/lib/swarmdeck/out')
    expect(output).toContain(
      'ExecStart=/usr/local/lib/swarmdeck/bin/node /usr/local/lib/swarmdeck/out/main/cli.js serve',
    )
  },
)

it('keeps the files that it is running from when it reinstalls', { tags: 'linux' }, () => {
  const dir = '/usr/local/lib/swarmdeck'
  const fileSteps = (overrides: Partial<HostInfo>) =>
    script({ ...overrides, isWorldReadable: (path) => path.startsWith(dir) }).match(/^(?:rm|cp) .*/gm)
  expect(fileSteps({ node: '/home/ana/node', script: `${dir}/out/main/cli.js` })).toEqual([
    `rm -f ${dir}/bin/node`,
    `cp -L /home/ana/node ${dir}/bin/node`,
  ])
  expect(fileSteps({ node: `${dir}/bin/node`, script: '/home/ana/sw/out/main/cli.js' })).toEqual([
    `rm -rf ${dir}/out`,
    `cp -RL /home/ana/sw/out ${dir}/out`,
    `cp -L /home/ana/sw/package.json ${dir}`,
  ])
})

it('keeps the data when it uninstalls', () => {
  expect(toShellScript(uninstallSteps())).not.toMatch(/\/var\/lib\/swarmdeck(?!-update)/)
})

it.each(['ops;id', 'ops\nUser=root', '-ops'])(
  'refuses the account name %j',
  { tags: 'posix' },
  async (user) => {
    // Even if this check and the dry run both fail, the command must not change this computer.
    vi.spyOn(process, 'getuid').mockReturnValue(1000)
    vi.spyOn(console, 'error').mockReturnValue()
    expect(await runServiceCommand(['install', '--dry-run', `--user=${user}`], import.meta.filename)).toBe(2)
  },
)

/** Runs the command with fake programs, files and HTTP responses, so that it cannot change this computer. */
async function runOnFakeSystem(verb: string, { uid = 0, failingCommand = '', httpStatus = 200 } = {}) {
  const changes: string[] = []
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  vi.spyOn(childProcess, 'spawnSync').mockImplementation((command, args) => {
    const line = [command, args].flat().join(' ')
    if (command !== 'getent') changes.push(line)
    return stub({ status: Number(line === failingCommand), stdout: '', stderr: '' })
  })
  vi.spyOn(fs, 'writeFileSync').mockImplementation((path) => void changes.push(`write ${String(path)}`))
  vi.spyOn(fs, 'mkdirSync').mockReturnValue(undefined)
  vi.spyOn(fs, 'existsSync').mockReturnValue(true)
  vi.spyOn(fs, 'readFileSync').mockReturnValue('s3cret\n')
  syncBuiltinESMExports()
  if (![spawnSync, writeFileSync].every(vi.isMockFunction)) throw new Error('The fakes are not in place.')
  vi.spyOn(process, 'getuid').mockReturnValue(uid)
  vi.stubEnv('SUDO_USER', 'ana')
  vi.useFakeTimers({ toFake: ['Date'] })
  vi.stubGlobal('fetch', async (_: string, { headers }: RequestInit) => {
    // The first attempt uses up the timeout.
    vi.setSystemTime(Date.now() + 60_000)
    const hasToken = new Headers(headers).get('authorization') === 'Bearer s3cret'
    return new Response(null, { status: hasToken ? httpStatus : 401 })
  })
  const printed: string[] = []
  for (const method of ['log', 'error'] as const)
    vi.spyOn(console, method).mockImplementation((text: string) => void printed.push(text))
  const code = await runServiceCommand([verb], import.meta.filename)
  return { code, changes, output: printed.join('\n') }
}

describe('the command', { tags: 'linux' }, () => {
  it.each(['install', 'uninstall'])('refuses to %s without root', async (verb) => {
    expect(await runOnFakeSystem(verb, { uid: 1000 })).toMatchObject({ code: 1, changes: [] })
  })

  it('removes no files if the service cannot be stopped', async () => {
    const failingCommand = 'systemctl disable --now swarmdeck.service'
    expect(await runOnFakeSystem('uninstall', { failingCommand })).toMatchObject({
      code: 1,
      changes: [failingCommand],
    })
  })

  it('fails if the program on the port does not accept the token', async () => {
    expect(await runOnFakeSystem('install', { httpStatus: 401 })).toMatchObject({
      code: 1,
      output: expect.stringContaining('is not responding'),
    })
  })

  it('succeeds once Swarmdeck responds, and keeps the token out of redirected output', async () => {
    expect(await runOnFakeSystem('install')).toMatchObject({
      code: 0,
      output: expect.not.stringContaining('s3cret'),
    })
  })
})

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { limitLogsCommand } from './dockerPackages.ts'

const limited = { 'log-driver': 'json-file', 'log-opts': { 'max-size': '10m', 'max-file': '3' } }

it.skipIf(process.platform === 'win32').each([
  ['default/docker', '#DOCKER_OPTS=--log-driver=syslog', limited],
  ['docker/daemon.json', '{ "debug": true }', { debug: true }],
  ['systemd/system/docker.service.d/logs.conf', 'ExecStart=dockerd --log-driver=journald', null],
])('limits logs only if there are no settings: %s contains %s', (file, text, expected) => {
  const etc = mkdtempSync(join(tmpdir(), 'swarmdeck-etc-'))
  onTestFinished(() => rmSync(etc, { recursive: true }))
  mkdirSync(dirname(join(etc, file)), { recursive: true })
  writeFileSync(join(etc, file), text)
  execFileSync('sh', ['-ec', limitLogsCommand.replaceAll('/etc/', './')], { cwd: etc })
  const settings = join(etc, 'docker/daemon.json')
  expect(existsSync(settings) ? JSON.parse(readFileSync(settings, 'utf8')) : null).toEqual(expected)
})

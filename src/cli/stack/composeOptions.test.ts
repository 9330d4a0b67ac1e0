import { expect, test } from 'vitest'
import { parseCommand } from '../arguments.ts'
import { parseOptions, wantsJson } from './options.ts'

function parse(line: string) {
  const command = parseCommand(line.split(' '))
  if (command.kind !== 'stack') throw new Error(JSON.stringify(command))
  return { ...parseOptions(command.verb, command.args), isJson: wantsJson(command.verb, command.args) }
}

test.each([
  ['-f a.yml -p shop logs -f web', { files: ['a.yml'], stack: 'shop', follow: true, services: ['web'] }],
  ['--file=a.yml -Hssh://a ps', { files: ['a.yml'], host: 'ssh://a' }],
  ['logs', { tail: 'all', follow: false, hasLogPrefix: true }],
  ['logs -n 0 --since 42m', { tail: 0, since: '42m' }],
  ['exec -it web sh', { services: ['web'], command: ['sh'], wantsTty: true, isInteractive: true }],
  [
    'exec -T -u 0 -e A=1 -e B --index 2 db psql',
    { wantsTty: false, user: '0', variables: ['A=1', 'B'], index: 2 },
  ],
  [
    'exec db pg_dump -h x -T=y --json --help',
    { command: ['pg_dump', '-h', 'x', '-T=y', '--json', '--help'], isJson: false },
  ],
  ['exec db -- ls -l', { command: ['ls', '-l'] }],
  ['run --rm --no-deps --no-TTY --entrypoint= web', { command: [], wantsTty: false, entrypoint: '' }],
  ['--profile debug ps', { services: [] }],
  ['down --timeout 30', { timeoutMs: 300_000 }],
  ['down --timeout 30s', { timeoutMs: 30_000 }],
  ['down -v -p shop', { volumes: true, stack: 'shop' }],
])('reads %s as Compose does', (line, expected) => {
  expect(parse(line)).toMatchObject(expected)
})

test.each([
  ['exec -d web sh', 'exec does not support Compose’s option -d'],
  ['run -p 8000:8000 web', 'option --publish'],
  ['run -v a:/a web', 'option -v'],
  ['down --rmi all', 'option --rmi'],
  ['down web', 'applies to all services'],
  ['exec web', 'Specify a service and a command'],
  ['exec --index 0 web sh', 'The first replica is 1'],
  ['logs --tail ten', '--tail'],
  ['logs --folow', 'Did you mean --follow?'],
  ['history -p a b', 'one stack name'],
])('refuses %s', (line, message) => {
  expect(() => parse(line)).toThrow(message)
})

test.each(['run -d web sh', 'exec --detach web sh'])('suggests a job for %s', (line) => {
  expect(() => parse(line)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('replicated-job') }),
  )
})

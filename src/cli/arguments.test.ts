import { expect, it } from 'vitest'
import { parseCommand } from './arguments.ts'

it('splits the arguments between the window and the browser fallback', () => {
  expect(parseCommand(['--demo', '--data', 'here', '--port=0', '--disable-gpu', '--lang=de'])).toEqual({
    kind: 'open',
    forWindow: ['--demo', '--data=here', '--disable-gpu', '--lang=de'],
    forBrowser: ['--demo', '--data=here', '--port=0'],
  })
})

it('passes the options of serve through to the browser host', () => {
  expect(parseCommand(['serve', '--port', '1'])).toEqual({ kind: 'serve', args: ['--port', '1'] })
  expect(parseCommand(['--help'])).toEqual({ kind: 'help' })
  expect(parseCommand(['-v'])).toEqual({ kind: 'version' })
})

it.each([
  ['stack deploy -c a.yml shop', '-c a.yml shop'],
  ['--context prod stack deploy -c a.yml stack', '--context prod -c a.yml stack'],
  ['deploy -c a.yml stack', '-c a.yml stack'],
])('accepts the Docker CLI’s word order in %s', (line, rest) => {
  expect(parseCommand(line.split(' '))).toEqual({ kind: 'stack', verb: 'deploy', args: rest.split(' ') })
})

it.each([
  [['stack', 'rm', 'shop'], 'The stack commands are plan, deploy, history, rollback and status.'],
  [['--dmeo'], 'Unknown option --dmeo. Did you mean --demo?'],
  [['server'], 'Unknown command server. Did you mean serve?'],
  [['restart'], 'Unknown command restart.'],
  [['stack', 'ps', 'shop'], 'The stack commands are plan, deploy, history, rollback and status.'],
  [['--data'], '--data takes a value.'],
  [['--demo=yes'], '--demo takes no value.'],
])('rejects %j', (args, reason) => {
  expect(parseCommand(args)).toEqual({ kind: 'refused', reason })
})

import { expect, test } from 'vitest'
import { parseTop } from './processes.ts'

test('parses the requested columns', () => {
  const Titles = ['PID', 'UID', 'RSS', 'ELAPSED', 'TIME', 'COMMAND']
  const Processes = [
    ['4711', '0', '2048', '93784', '1-02:03:04', 'nginx: master process nginx -g daemon off;'],
  ]
  expect(parseTop({ Titles, Processes })).toEqual([
    {
      pid: 4711,
      user: 'root',
      cpuSeconds: 93_784,
      elapsedSeconds: 93_784,
      memoryBytes: 2 * 1024 * 1024,
      command: 'nginx: master process nginx -g daemon off;',
    },
  ])
})

test('parses BusyBox output and returns null for missing columns', () => {
  const Titles = ['PID', 'USER', 'TIME', 'COMMAND']
  expect(parseTop({ Titles, Processes: [['12', 'deploy', '1:05', 'sh']] })).toEqual([
    { pid: 12, user: 'deploy', cpuSeconds: 65, elapsedSeconds: null, memoryBytes: null, command: 'sh' },
  ])
  expect(parseTop({ Titles, Processes: null })).toEqual([])
})

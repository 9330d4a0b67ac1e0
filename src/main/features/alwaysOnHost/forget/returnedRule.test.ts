import { expect, it } from 'vitest'
import { automationState } from '#shared/state/automation.ts'
import { stub } from '#testing/stub.ts'
import type { Directory } from '../routing/destinationDirectory.ts'
import { toReturnedRule } from './returnedRule.ts'

const PAST = '2020-01-01T03:00:00.000Z'
const when = { kind: 'schedule', words: '', cron: '0 3 * * *', timeZone: 'UTC' }
const directory: Directory = [
  { name: 'offsite', local: stub({}), remote: stub({ name: 's3' }) },
  { name: 'disk', local: stub({}) },
  { name: 'disk (node1)', remote: stub({ name: 'disk' }) },
]
const backupTo = (destination: string) => [{ kind: 'backup.create', sources: [], destination }]
const run = {
  id: 1,
  ruleId: 'r',
  ruleName: '',
  trigger: 'schedule',
  why: '',
  beganAt: PAST,
  endedAt: null,
  detail: '',
  log: [],
}
const turnedOff = { on: false, problem: { code: 'hostForgotten' } }

it.each([
  [
    'keeps a backup due, with the local name of its destination',
    { actions: backupTo('s3') },
    { on: true, actions: backupTo('offsite') },
    PAST,
  ],
  [
    'turns off a backup to the host’s folder, despite a local namesake',
    { actions: backupTo('disk') },
    { ...turnedOff, actions: backupTo('disk (node1)') },
    null,
  ],
  [
    'repeats a backup during which the host died',
    { actions: backupTo('s3'), nextAt: '2999-01-01T03:00:00.000Z', last: { ...run, outcome: 'running' } },
    { on: true },
    PAST,
  ],
  ['does not repeat a restart that the host may have made', {}, { on: true }, null],
  ['turns off a one-time rule whose time has passed', { when: { ...when, once: true } }, turnedOff, null],
  [
    'reports no problem for a rule that was off',
    { on: false, actions: backupTo('disk') },
    { on: false, problem: null },
    null,
  ],
])('%s', (_, changes, rule, nextAt) => {
  const actions = [{ kind: 'service.restart', service: 'web' }]
  const stored = automationState.parse({
    id: 'r',
    connectionId: 'remote',
    name: 'Rule',
    by: 'ops',
    tokenId: 't',
    on: true,
    when,
    actions,
    nextAt: PAST,
    last: null,
    ...changes,
  })
  const options = { connectionId: 'local', host: 'node1', isHostAway: true, directory, obstacle: null }
  expect(toReturnedRule(stored, options)).toMatchObject({ rule: { ...rule, tokenId: null }, nextAt })
})

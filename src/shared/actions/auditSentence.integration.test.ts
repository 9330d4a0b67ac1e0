import { expect, test } from 'vitest'
import { readActionSamples } from '#testing/access/actionSamples.ts'
import { ACTION_TESTS } from '#testing/actions/actionTests.ts'
import { stub } from '#testing/stub.ts'
import { action, getActionLabels } from './index.ts'
import { auditEntry, type AuditEntry } from '../model/audit.ts'
import { toAuditSentence } from './auditSentence.ts'

const format = (what: string, target: string, text: string, outcome: AuditEntry['outcome'] = 'done') =>
  toAuditSentence({ what, target, text, outcome, detail: '' }).parts.join('')

test('every kind of action has a sentence in the past tense', async () => {
  const admin = {
    stacks: { plan: () => ({ id: 'plan' }) },
    setup: { list: () => [{ id: 'setup' }] },
    swarm: { details: () => ({}) },
  }
  const samples = await readActionSamples(
    stub({ admin, port: 2377 }),
    stub({ stack: 'shop', service: 'web', task: 'web.1', node: 'node1' }),
  )
  for (const { shape } of action.options) {
    const kind = shape.kind.value
    const input = { kind, ...ACTION_TESTS[kind].input(samples) }
    const { target, clause } = getActionLabels(action.safeParse(input).data ?? stub(input))
    const sentence = format(kind, target.name, clause)
    expect.soft(sentence, `Add the verb of ${kind} to auditSentence.ts`).not.toContain(`“${clause}”`)
    if (target.kind !== 'cluster') expect.soft(sentence).toContain(target.name)
  }
})

test('only a success reads as a success', () => {
  const sentences = auditEntry.shape.outcome.options.map((outcome) => [
    outcome,
    format('image.build', 'web', 'build and push', outcome),
  ])
  expect(Object.fromEntries(sentences)).toEqual({
    done: 'Built and pushed web',
    converged: 'Built and pushed web',
    running: 'Building and pushing web…',
    failed: 'Failed to build and push web',
    rolledBack: 'Failed to build and push web (rolled back)',
    refused: 'Could not build and push web',
    paused: 'Paused while building and pushing web',
    stopped: 'Did not finish building and pushing web',
    superseded: 'Tried to build and push web (superseded)',
    detached: 'Tried to build and push web (result unknown)',
  })
  expect(format('volume.test', 'nas:/a', 'tested the share on the nodes', 'failed')).toBe(
    'Failed to test the share nas:/a on the nodes',
  )
  expect(format('stack.other', 'shop', 'taken down', 'failed')).toBe('Failed to run “taken down” on shop')
})

test.each([
  ['service.scale', 'scale to 5 replicas', 'Scaled X to 5 replicas'],
  ['service.image', 'update to web@sha256:1', 'Updated X to web@sha256:1'],
  ['app.remove', 'remove the preview: it expired', 'Removed the preview X: it expired'],
  ['alwaysOn.install', 'install the always-on host', 'Installed the always-on host on X'],
  ['alwaysOn.take', 'build secrets copied here', 'Copied build secrets for X to the always-on host'],
  [
    'backup.acceptSize',
    'accepted the size of its backup in s3',
    'Accepted the size of the backup of X in s3',
  ],
  ['backup.remove', 'deleted the Raft state backup', 'Deleted the Raft state backup of X'],
  ['connection.add', 'added ada@node1', 'Added the connection X (ada@node1)'],
  ['connection.update', 'renamed from Y', 'Renamed X from Y'],
  ['connection.update', 'made read-only', 'Changed the connection X: made read-only'],
  ['connection.trustHostKey', 'trusted its host key', 'Trusted the host key of X'],
  ['destination.save', 'added the backup destination', 'Added the backup destination X'],
  ['exposure.dismiss', 'dismiss the finding “Shows its port”', 'Dismissed the finding “Shows its port” (X)'],
  ['heartbeat.set', 'heartbeat set', 'Set the heartbeat to X'],
  ['node.clearLink', 'removed custom route', 'Removed the custom route of X'],
  ['person.add', 'got a token as viewer', 'Created a token for X as viewer'],
  ['person.revoke', 'had their token revoked', 'Revoked the token of X'],
  ['port.forward', 'port 80 opened at 127.0.0.1:8080', 'Forwarded port 80 of X to 127.0.0.1:8080'],
  ['registry.logIn', 'logged in as ada', 'Logged in to X as ada'],
  ['registry.logOut', 'logged out', 'Logged out of X'],
  ['rule.change', 'rule switched off', 'Switched off the rule X'],
  ['rule.run', 'rule run manually', 'Started the rule X manually'],
  ['rule.followLabels', 'autoscaling by labels switched on', 'Turned on autoscaling by labels'],
  ['terminal.open', 'command opened on node1', 'Ran a command in X on node1'],
  ['terminal.open', 'terminal opened on node1 as root', 'Used a terminal in X on node1 as root'],
  ['volume.editFile', 'edit /build and push $&.md on node1', 'Edited /build and push $&.md in X on node1'],
  ['webhook.change', 'turn off the webhook', 'Turned off the webhook'],
])('%s: %s', (what, text, sentence) => expect(format(what, 'X', text)).toBe(sentence))

test('a finished backup names the data that it saved', () => {
  const detail = 'Backed up 2 volumes (3 MiB); 1 mount is not supported'
  const entry = { what: 'backup.create', target: 'all data', text: 'back up to offsite', detail }
  expect(toAuditSentence({ ...entry, outcome: 'converged' })).toEqual({
    parts: ['Backed up ', '2 volumes', ' to offsite'],
    detail: '3 MiB; 1 mount is not supported',
  })
})

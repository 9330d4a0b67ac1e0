import { expect, test } from 'vitest'
import { classifyPullFailure } from '../../main/core/images/pullFailure.ts'
import { hints } from '../../shared/errors.ts'
import { toTerminalHint, withTerminalHints } from './terminalHints.ts'

test.each([
  [hints['ssh.agentMissing'], 'Start an SSH agent and add a key (ssh-add).'],
  [hints['input.invalid'], ''],
  [hints['docker.notRunning'], hints['docker.notRunning']],
  ['Set “image” for the service. Open the node’s page.', 'Set “image” for the service.'],
  [
    classifyPullFailure('pull access denied')?.remedy ?? '',
    'Check the image name. To use registry credentials, run docker login and pass --with-registry-auth.',
  ],
  [
    'Add credentials for the base image’s registry in Settings ▸ Registries.',
    'Run docker login for the base image’s registry on this computer.',
  ],
])('rewrites “%s” for a terminal', (hint, expected) => expect(toTerminalHint(hint)).toBe(expected))

test('rewrites advice at any depth, and leaves other text and the original alone', () => {
  const text = 'Check it. See Nodes ▸ Network test.'
  const original = { reasons: [{ text, remedy: text }], detail: text, dataRisks: [{ detail: text }] }
  expect(withTerminalHints(original)).toEqual({
    reasons: [{ text, remedy: 'Check it.' }],
    detail: text,
    dataRisks: [{ detail: 'Check it.' }],
  })
  expect(original.reasons[0]?.remedy).toBe(text)
})

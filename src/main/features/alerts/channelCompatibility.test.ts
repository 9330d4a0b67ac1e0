// Compares the output of webhooks and commands with every release. Only `npm run api:baseline` adds a baseline.
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { recordOf } from '#shared/util/json.ts'
import { recordChannelOutput } from '#testing/alerts/recordChannelOutput.ts'

const baselines = new URL('../../../testing/data/releasedAlerts/', import.meta.url)
const current = await recordChannelOutput()

it.each(readdirSync(baselines))('keeps the fields and variables of %s', (name) => {
  // Only the wording may change.
  const released: unknown = JSON.parse(
    readFileSync(new URL(name, baselines), 'utf8'),
    (key, value: unknown): unknown =>
      ['text', 'content', 'ALERT_TEXT'].includes(key) ? expect.stringContaining('node3 is down') : value,
  )
  expect(current).toMatchObject(recordOf(released))
})

it('starts the text with the cluster, and gives a command one line', () => {
  expect(current).toMatchObject({
    firing: {
      webhook: { text: expect.stringMatching(/^\[prod\] node3 is down\nIt does not respond/) },
      command: { ALERT_TEXT: expect.stringMatching(/^\[prod\] node3 is down\. It does not respond.*$/) },
    },
    resolved: { command: { ALERT_TEXT: expect.stringMatching(/^\[prod\] Resolved.* https:\S+$/) } },
  })
})

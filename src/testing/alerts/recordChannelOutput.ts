// Records the output that scripts receive from a webhook and from a command.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildMessage } from '../../main/features/alerts/alertMessage.ts'
import { deliverMessage } from '../../main/features/alerts/deliverMessage.ts'
import type { Alert } from '#shared/state/alert.ts'

const ALERT: Alert = {
  id: 1,
  connectionId: 'a',
  ruleId: 'node',
  key: 'node n3 nodeDown',
  ruleName: 'Node down',
  severity: 'critical',
  text: 'node3 is down',
  because: 'It does not respond.',
  remedy: 'Start the node.',
  link: { kind: 'node', id: 'n3', name: 'node3' },
  since: '2026-01-31T23:14:05.000Z',
  endedAt: null,
  mutedUntil: null,
}
const PRINT_VARIABLES =
  "JSON.stringify(process.env, Object.keys(process.env).filter((name) => name.startsWith('ALERT_')).sort())"

async function record(state: 'firing' | 'resolved', alert: Alert, page: string) {
  const build = (kind: 'webhook' | 'command') =>
    buildMessage(state, [{ alert }], { cluster: { id: 'a', name: 'prod' }, page, channel: { id: 'c', kind } })
  let webhook: unknown
  await deliverMessage(
    { kind: 'webhook', target: 'http://127.0.0.1:9/' },
    build('webhook'),
    async (url, init) => {
      webhook = await new Request(url, init).json()
      return new Response(null)
    },
  )
  const folder = mkdtempSync(join(tmpdir(), 'alert-variables-'))
  try {
    const file = join(folder, 'variables.json')
    const target = `"${process.execPath}" -p "${PRINT_VARIABLES}" > "${file}"`
    await deliverMessage({ kind: 'command', target }, build('command'))
    const command: unknown = JSON.parse(readFileSync(file, 'utf8'))
    return { webhook, command }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

export const recordChannelOutput = async () => ({
  firing: await record('firing', ALERT, ''),
  resolved: await record(
    'resolved',
    { ...ALERT, endedAt: '2026-01-31T23:26:05.000Z' },
    'https://deck.example',
  ),
})

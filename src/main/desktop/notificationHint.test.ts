import { expect, it } from 'vitest'
import { getNotificationHint } from './notificationHint.ts'

it('names the macOS setting only for the installed app', () => {
  expect(getNotificationHint('darwin', true)).toContain('System Settings')
  expect(getNotificationHint('darwin', false)).toContain('Install Swarmdeck')
})

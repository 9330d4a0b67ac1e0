// Raises alerts directly in an instance's database, without the delays of the alert rules.
import { createAlertStore } from '../../main/features/alerts/alertStore.ts'
import type { Instance } from './hostFixture.ts'

export const alertStoreOf = ({ app }: Instance) => createAlertStore(app.transferSource().store.database)

/** `key` starts with the ID of an alert rule, and is also the alert's text. */
export const raiseAlert = (instance: Instance, connectionId: string, key: string, at = Date.now()): number =>
  alertStoreOf(instance).create(
    connectionId,
    key,
    { ruleName: '', severity: 'degraded', text: key, because: null, remedy: null, link: null },
    at,
  )

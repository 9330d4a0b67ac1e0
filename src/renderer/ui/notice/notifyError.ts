import { notifications } from '@mantine/notifications'
import { errorData } from '#api/keepStreamOpen.ts'

/** Shows an error and its hint as a notification. Use it as `.catch(notifyError)`. */
export function notifyError(error: unknown): void {
  const { code, message, hint } = errorData(error)
  notifications.show({ id: `${code}:${message}`, color: 'red', title: message, message: hint })
}

// Shown if the access token is missing or no longer valid.
import type { AppErrorData } from '../../../shared/errors.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import typography from '../../ui/typography.module.css'
import classes from './Frame.module.css'

export function TokenRefused({ error }: { readonly error: AppErrorData }) {
  return (
    <main className={classes.fullPage}>
      <div className={classes.notice}>
        <h1 className={typography.visuallyHidden}>Swarmdeck</h1>
        <ErrorNotice error={error} title="Access denied." />
        <p style={{ margin: '16px 0 8px', color: 'var(--sd-text2)' }}>
          If an admin sent you this link, it may have expired or been revoked. Without --token-file, Swarmdeck
          creates a new token each time it starts and prints the full URL. If Swarmdeck is no longer running,
          start it again:
        </p>
        <CommandLine commands="npm run serve" label="Command" />
      </div>
    </main>
  )
}

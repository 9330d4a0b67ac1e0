// The program refuses this page: the token is missing or of an earlier run.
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
        <ErrorNotice error={error} title="Swarmdeck does not let this page in." />
        <p style={{ margin: '16px 0 8px', color: 'var(--sd-text2)' }}>
          The link of an admin may have expired or been revoked. Without --token-file, each start of the
          program makes a new token, and the line that it prints holds the whole address. If the program no
          longer runs, start it again:
        </p>
        <CommandLine commands="npm run serve" label="Command" />
      </div>
    </main>
  )
}

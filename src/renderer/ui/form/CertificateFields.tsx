// Inputs for a TLS certificate and its key, which the user pastes or reads from files. The main process
// validates them.
import { Button, FileButton, Textarea } from '@mantine/core'
import { useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { decodeUtf16 } from '#shared/text/utf16.ts'
import { monoText } from './inputProps.ts'
import classes from './DialogForm.module.css'

/** More than the parser accepts, so that it refuses a file that was cut off here. */
const MAX_READ_BYTES = 400_000
const LABELS = { certificate: 'Certificate', key: 'Private key' }

export interface CertificateValues {
  readonly certificate: string
  readonly key: string
}

interface CertificateFieldsProps {
  readonly values: CertificateValues
  readonly onChange: (changes: Partial<CertificateValues>) => void
  /** Shown if its field is `certificate` or `key`. */
  readonly refusal: AppErrorData | null
  readonly keyDescription?: string
  /** Set it if the form has its own input for the certificate. */
  readonly isKeyOnly?: boolean
}

export function CertificateFields(props: CertificateFieldsProps) {
  const { values, onChange, refusal, keyDescription, isKeyOnly = false } = props
  const [unreadable, setUnreadable] = useState<string | null>(null)
  const descriptions = {
    certificate: 'PEM, with its intermediate certificates.',
    key: keyDescription ?? 'Leave it empty if the certificate’s file contains the key.',
  }
  return (['certificate', 'key'] as const).slice(isKeyOnly ? 1 : 0).map((field) => {
    const set = (text: string) => {
      setUnreadable(null)
      onChange({ [field]: text })
    }
    const error = refusal?.field === field && `${refusal.message} ${refusal.hint}`
    return (
      <div key={field} className={classes.withFile}>
        <Textarea
          label={LABELS[field]}
          description={descriptions[field]}
          autosize
          minRows={3}
          maxRows={3}
          value={values[field]}
          onChange={(event) => set(event.currentTarget.value)}
          error={unreadable === field ? 'The file could not be read.' : error}
          className={classes.multiline}
          mod={{ secret: field === 'key' || /PRIVATE KEY|\uFFFD/.test(values[field]) }}
          data-autofocus={field === 'certificate' || undefined}
          {...monoText}
        />
        <FileButton
          onChange={(file) => file && void readText(file).then(set, () => setUnreadable(field))}
          inputProps={{ 'aria-label': `File with the ${LABELS[field].toLowerCase()}` }}
        >
          {(button) => (
            <Button size="compact-xs" variant="default" {...button}>
              Choose a file…
            </Button>
          )}
        </FileButton>
      </div>
    )
  })
}

async function readText(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.slice(0, MAX_READ_BYTES).arrayBuffer())
  return decodeUtf16(bytes) ?? new TextDecoder().decode(bytes)
}

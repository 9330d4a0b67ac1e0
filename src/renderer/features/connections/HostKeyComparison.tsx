// Verifies several host keys at once by matching them against pasted ssh-keygen output.
import { Checkbox, Textarea } from '@mantine/core'
import { useState } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { SimpleTable } from '../../ui/SimpleTable.tsx'
import { StatusLabel } from '../../ui/StatusLabel.tsx'
import { compareFingerprint, formatKeyType } from './hostKey.ts'
import type { HostKeyDetails } from './sshErrorDetails.ts'
import classes from './HostKeyComparison.module.css'

export interface KeyToCompare {
  readonly key: HostKeyDetails
  /**
   * Optional text to show next to the address, usually the host's name. For a jump host, the text says how
   * many hosts are reached through it.
   */
  readonly label: string
}

export interface KeyComparison {
  readonly keys: readonly KeyToCompare[]
  /** Keys that match the pasted text or that the user confirmed. */
  readonly trusted: readonly KeyToCompare[]
  readonly matches: (each: KeyToCompare) => boolean
  readonly pasted: string
  readonly paste: (text: string) => void
  readonly isCompared: boolean
  readonly setCompared: (isCompared: boolean) => void
}

const idOf = ({ key }: KeyToCompare): string => `${key.host} ${key.port} ${key.fingerprint}`

export function useKeyComparison(keys: readonly KeyToCompare[]): KeyComparison {
  const [pasted, paste] = useState('')
  // Store the confirmation per host key, so that a key that appears later is not trusted automatically.
  const [compared, setCompared] = useState<ReadonlySet<string>>(new Set())
  const matches = ({ key }: KeyToCompare): boolean =>
    compareFingerprint(key.fingerprint, key.keyType, pasted).outcome === 'agrees'
  return {
    keys,
    trusted: keys.filter((each) => compared.has(idOf(each)) || matches(each)),
    matches,
    pasted,
    paste,
    isCompared: keys.length > 0 && keys.every((each) => compared.has(idOf(each))),
    setCompared: (isCompared) => setCompared(new Set(isCompared ? keys.map(idOf) : [])),
  }
}

export async function trustKeys(client: Client, keys: readonly KeyToCompare[]): Promise<void> {
  for (const { key } of keys) {
    const { host, port, gate, key: text } = key
    await client.connections.trustHostKey({ host, port, gate, key: text, remember: 'app' })
  }
}

export function HostKeyComparison({ comparison }: { readonly comparison: KeyComparison }) {
  const { keys, matches, pasted, paste, isCompared, setCompared } = comparison
  return (
    <>
      <div className={classes.keys} tabIndex={0} role="group" aria-label="Keys">
        <SimpleTable
          rows={keys}
          rowId={(each) => idOf(each)}
          overflow="nowrap"
          muted
          stickyHeader
          className={classes.table}
          columns={[
            {
              label: 'Host',
              isRowHeader: true,
              render: (each) => (
                <>
                  {each.key.host}:{each.key.port}
                  {each.label !== '' && <span className={classes.faint}> {each.label}</span>}
                </>
              ),
            },
            { label: 'Type', render: (each) => formatKeyType(each.key.keyType) },
            {
              label: 'Fingerprint',
              className: classes.fingerprint,
              mono: true,
              render: (each) => each.key.fingerprint,
            },
            {
              label: 'Comparison',
              hideLabel: true,
              render: (each) =>
                pasted.trim() !== '' &&
                (matches(each) ? (
                  <StatusLabel status="ok" strong>
                    Matches
                  </StatusLabel>
                ) : (
                  <StatusLabel status="idle">Not found</StatusLabel>
                )),
            },
          ]}
        />
      </div>
      <CommandLine
        commands="for key in /etc/ssh/ssh_host_*_key.pub; do ssh-keygen -lf $key; done"
        label="Fingerprint command"
      />
      <Textarea
        label="Paste the output from all servers"
        value={pasted}
        onChange={(event) => paste(event.currentTarget.value)}
        rows={4}
        classNames={{ input: classes.pasted ?? '' }}
        autoComplete="off"
        spellCheck={false}
        data-autofocus
      />
      <Checkbox
        label="I compared all the fingerprints"
        checked={isCompared}
        onChange={(event) => setCompared(event.currentTarget.checked)}
      />
    </>
  )
}

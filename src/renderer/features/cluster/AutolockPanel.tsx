// Turns autolock on or off, and shows or rotates the unlock key.
import { Button, Switch } from '@mantine/core'
import { useId } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { SwarmDetails } from '#shared/model/swarm/swarm.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { provisionalTitle } from '../actions/actionLabels.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { UnlockKey } from '../setup/UnlockKey.tsx'
import { UnlockKeyDialog } from './UnlockKeyDialog.tsx'
import classes from './Cluster.module.css'

export interface AutolockPanelProps {
  readonly connectionId: string
  readonly details: SwarmDetails | null
}

export function AutolockPanel({ connectionId, details }: AutolockPanelProps) {
  const act = useActionDialog()
  const blocked = useDisabledReason('admin')
  const descriptionId = useId()
  const isEnabled = details?.autolock ?? false
  const confirmAndShowKey = (action: ActionInput) =>
    openDialog(provisionalTitle([action]), (control) => (
      <UnlockKeyDialog connectionId={connectionId} action={action} control={control} />
    ))
  const toggleAutolock = () =>
    isEnabled
      ? act({ kind: 'swarm.autolock', on: false })
      : confirmAndShowKey({ kind: 'swarm.autolock', on: true, keepKey: false })
  return (
    <Panel
      title="Autolock"
      action={
        details !== null && (
          <Switch
            aria-label="Autolock"
            aria-describedby={descriptionId}
            checked={isEnabled}
            onChange={blocked === null ? toggleAutolock : () => {}}
            {...(blocked === null ? {} : { 'aria-disabled': true, 'data-disabled': true })}
            classNames={{ track: classes.switchTrack ?? '' }}
          />
        )
      }
    >
      {details === null ? (
        <LoadingRows label="Loading autolock status" rows={2} />
      ) : (
        <>
          <p id={descriptionId} className={classes.description}>
            {isEnabled
              ? `On. Each manager must be unlocked with the key after a restart. ${details.unlockKeyKept ? 'The key is saved in Swarmdeck.' : 'The key is not saved in Swarmdeck.'}`
              : "Off. Anyone with a copy of a manager's disk can read its Raft keys. With autolock on, each manager must be unlocked after a restart."}
            {blocked !== null && <span className={classes.faint}> {blocked.replace(/\.?$/, '.')}</span>}
          </p>
          {isEnabled && (
            <div className={classes.buttons}>
              <DisabledReason reason={blocked}>
                <Button
                  variant="default"
                  onClick={() =>
                    openDialog('Swarm unlock key', (control) => (
                      <UnlockKey connectionId={connectionId} onClose={control.close} />
                    ))
                  }
                >
                  Show the key…
                </Button>
              </DisabledReason>
              <DisabledReason reason={blocked}>
                <Button
                  variant="default"
                  onClick={() => confirmAndShowKey({ kind: 'swarm.rotateUnlockKey' })}
                >
                  Rotate the key…
                </Button>
              </DisabledReason>
            </div>
          )}
        </>
      )}
    </Panel>
  )
}

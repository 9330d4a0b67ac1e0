// Lists the saved NFS and CIFS shares, which can be reused for new volumes.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useQuery, useQueryClient, useMutation } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { ShareProfile } from '../../../shared/model/networkShare.ts'
import { shareAddress, shareOptions } from '../../../shared/storage/shareOptions.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { address } from '../../api/pageUrls.ts'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { ConfirmForm } from '../../ui/ConfirmForm.tsx'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { Page } from '../../ui/Page.tsx'
import { Panel } from '../../ui/Panel.tsx'
import { openDialog } from '../../ui/openDialog.tsx'
import { SimpleTable } from '../../ui/SimpleTable.tsx'
import typography from '../../ui/typography.module.css'
import classes from './Storage.module.css'
import { StorageTabs } from './StorageTabs.tsx'
import { shareKeys, shareProfilesQuery } from './shareQueries.ts'
import { formatVolumeKind } from './volumeLabels.ts'

const passwordLabels: Readonly<Record<ShareProfile['password'], string>> = {
  none: 'none',
  saved: 'saved, encrypted',
  session: 'saved until Swarmdeck exits',
  missing: 'no longer saved',
}

export function SharesPage() {
  const client = useClient()
  const connectionId = useConnectionId()
  const profiles = useQuery(shareProfilesQuery(client))
  return (
    <Page scrolls>
      <header className={classes.head}>
        <h1>Storage</h1>
        <StorageTabs />
        <Button
          component={Link}
          to={address.newVolume(connectionId)}
          leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
        >
          New share
        </Button>
      </header>
      <div className={classes.panels}>
        {profiles.error !== null ? (
          <ErrorNotice
            error={errorData(profiles.error)}
            title="The list of shares could not be loaded."
            onRetry={() => void profiles.refetch()}
          />
        ) : profiles.data === undefined ? (
          <LoadingRows label="Reading the shares" rows={3} />
        ) : profiles.data.length === 0 ? (
          <EmptyState
            title="No shares saved"
            action={
              <Button component={Link} to={address.newVolume(connectionId)}>
                New share
              </Button>
            }
          >
            Set up an NFS or CIFS share once, test it on every node, and use it for volumes in any stack.
          </EmptyState>
        ) : (
          <Panel title="Saved shares" count={profiles.data.length} flush>
            <ShareTable profiles={profiles.data} />
          </Panel>
        )}
      </div>
    </Page>
  )
}

function ShareTable({ profiles }: { readonly profiles: readonly ShareProfile[] }) {
  const queryClient = useQueryClient()
  const connectionId = useConnectionId()
  return (
    <SimpleTable
      rows={profiles}
      rowId={(profile) => profile.id}
      columns={[
        { label: 'Name', render: (profile) => profile.name },
        { label: 'Kind', render: (profile) => formatVolumeKind(profile.share.kind) },
        {
          label: 'Share',
          render: (profile) => (
            <code className={typography.mono}>{shareAddress(shareOptions(profile.share))}</code>
          ),
        },
        { label: 'Password', render: (profile) => passwordLabels[profile.password] },
        {
          label: 'Actions',
          align: 'right',
          render: (profile) => (
            <>
              <Button
                component={Link}
                size="xs"
                variant="default"
                to={`${address.newVolume(connectionId)}?profile=${encodeURIComponent(profile.id)}`}
                aria-label={`Use ${profile.name}`}
              >
                Use
              </Button>{' '}
              <Button
                size="xs"
                variant="subtle"
                aria-label={`Forget ${profile.name}`}
                onClick={() =>
                  openDialog(`Forget ${profile.name}?`, (control) => (
                    <ForgetShare
                      profile={profile}
                      onClose={control.close}
                      onForgotten={() => void queryClient.invalidateQueries({ queryKey: shareKeys.profiles })}
                    />
                  ))
                }
              >
                Forget…
              </Button>
            </>
          ),
        },
      ]}
    />
  )
}

interface ForgetShareProps {
  readonly profile: ShareProfile
  readonly onClose: () => void
  readonly onForgotten: () => void
}

function ForgetShare({ profile: { id, name, password }, onClose, onForgotten }: ForgetShareProps) {
  const client = useClient()
  const forget = useMutation({
    mutationFn: () => client.volumes.removeProfile({ id }),
    onSuccess: () => {
      onForgotten()
      onClose()
    },
  })
  return (
    <ConfirmForm
      consequences={[
        { tone: 'ok', text: 'Existing volumes that use this share are not affected.', detail: '' },
        ...(password === 'none'
          ? []
          : [
              { tone: 'warn', text: 'The share’s saved password will also be deleted.', detail: '' } as const,
            ]),
      ]}
      confirm={`Forget ${name}`}
      onClose={onClose}
      onConfirm={() => forget.mutate()}
      busy={forget.isPending}
      error={forget.error && errorData(forget.error)}
    />
  )
}

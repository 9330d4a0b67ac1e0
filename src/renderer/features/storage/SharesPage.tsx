// Lists the saved NFS and CIFS shares, which can be reused for new volumes.
import { Button } from '@mantine/core'
import { IconPlus, IconTrash } from '@tabler/icons-react'
import { useQuery, useQueryClient, useMutation } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { ShareProfile } from '#shared/model/data/networkShare.ts'
import { shareAddress, shareOptions } from '#shared/storage/shareOptions.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import typography from '#ui/typography.module.css'
import { StorageTabs } from './StorageTabs.tsx'
import { shareKeys, shareProfilesQuery } from './shareQueries.ts'
import { formatVolumeKind } from './volumeLabels.ts'
import { ListPage } from '#ui/page/ListPage.tsx'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import type { Column } from '#ui/table/column.ts'

const passwordLabels: Readonly<Record<ShareProfile['password'], string>> = {
  none: 'none',
  saved: 'saved, encrypted',
  session: 'saved until Swarmdeck exits',
  missing: 'no longer saved',
}

const idOf = ({ id }: ShareProfile): string => id
const nameOf = ({ name }: ShareProfile): string => name
const kindOf = ({ share }: ShareProfile): string => formatVolumeKind(share.kind)
const addressOf = ({ share }: ShareProfile): string => shareAddress(shareOptions(share)) ?? ''
const passwordOf = ({ password }: ShareProfile): string => passwordLabels[password]
const columns: readonly Column<ShareProfile>[] = [
  {
    id: 'name',
    label: 'Name',
    width: 190,
    characters: ({ name }) => name.length,
    hideable: false,
    sortBy: nameOf,
    cell: nameOf,
  },
  { id: 'kind', label: 'Kind', width: 72, sortBy: kindOf, text: kindOf, cell: kindOf },
  {
    id: 'share',
    label: 'Share',
    width: 240,
    characters: (profile) => addressOf(profile).length,
    sortBy: addressOf,
    text: addressOf,
    cell: (profile) => <code className={typography.mono}>{addressOf(profile)}</code>,
  },
  { id: 'password', label: 'Password', width: 200, sortBy: passwordOf, cell: passwordOf },
]
const menu = (profile: ShareProfile) => <MenuItems profile={profile} />
const noProfiles: readonly ShareProfile[] = []
const newVolumeOn = (connectionId: string, { id }: ShareProfile): string =>
  `${address.newVolume(connectionId)}?profile=${encodeURIComponent(id)}`

export function SharesPage() {
  const connectionId = useConnectionId()
  const profiles = useQuery(shareProfilesQuery(useClient(), connectionId))
  const newShare = (
    <Button
      variant="default"
      component={Link}
      to={address.newVolume(connectionId)}
      leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
    >
      New share
    </Button>
  )
  return (
    <ListPage
      title="Storage"
      label="Saved shares"
      tabs={<StorageTabs />}
      rows={profiles.data ?? noProfiles}
      columns={columns}
      rowId={idOf}
      rowName={nameOf}
      href={(profile) => newVolumeOn(connectionId, profile)}
      menu={menu}
      create={newShare}
      loading={profiles.data === undefined ? 'Reading the shares' : null}
      error={profiles.error && errorData(profiles.error)}
      errorTitle="The list of shares could not be loaded."
      onRetry={() => void profiles.refetch()}
      empty={
        <EmptyState title="No shares saved" action={newShare}>
          Set up an NFS or CIFS share once, test it on every node, and use it for volumes in any stack.
        </EmptyState>
      }
    />
  )
}

function MenuItems({ profile }: { readonly profile: ShareProfile }) {
  const queryClient = useQueryClient()
  const connectionId = useConnectionId()
  const forget = () =>
    openDialog(`Forget ${profile.name}?`, (control) => (
      <ForgetShare
        profile={profile}
        onClose={control.close}
        onForgotten={() => void queryClient.invalidateQueries({ queryKey: shareKeys.profiles })}
      />
    ))
  return (
    <ActionMenuItems
      actions={[
        { label: 'Use for a new volume', icon: IconPlus, to: newVolumeOn(connectionId, profile) },
        { label: 'Forget…', icon: IconTrash, isDestructive: true, run: forget },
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

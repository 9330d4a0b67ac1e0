// A new volume: of an NFS or CIFS share, tried on every node before anything is saved, or of each node's own disk; then used.
import { Button, TextInput, SegmentedControl, Select } from '@mantine/core'
import { IconPlayerPlay, IconPlayerStop, IconDeviceFloppy } from '@tabler/icons-react'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState, useMemo } from 'react'
import { useSearchParams } from 'react-router'
import type { Share, ShareProfile } from '../../../shared/model/share.ts'
import { passwordPlace, shareAt, shareOptions } from '../../../shared/storage/shareOptions.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { address } from '../../api/addresses.ts'
import { useConnectionId } from '../../api/cluster.ts'
import { ConfirmForm } from '../../ui/ConfirmForm.tsx'
import { DetailHead } from '../../ui/DetailHead.tsx'
import { DetailPage } from '../../ui/DetailPage.tsx'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { validIf } from '../../ui/form/validation.ts'
import { Panel } from '../../ui/Panel.tsx'
import { type DialogControl, openDialog } from '../../ui/openDialog.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { useSecretsKept } from '../connections/secretsKept.ts'
import { ShareFields } from './ShareFields.tsx'
import { ShareTestTable } from './ShareTestTable.tsx'
import classes from './Storage.module.css'
import { UseVolume } from './UseVolume.tsx'
import { emptyShare, formOf, readShare, type ShareForm } from './shareForm.ts'
import { testImageQuery, shareKeys, shareProfilesQuery } from './shareQueries.ts'
import { unproven, untried } from './trialWords.ts'
import { type ShareTestRun, useShareTest } from './useShareTest.ts'

const kinds = [
  { value: 'nfs', label: 'NFS' },
  { value: 'cifs', label: 'CIFS' },
  { value: 'local', label: 'Local' },
]

export function NewVolumePage() {
  const connectionId = useConnectionId()
  const queryClient = useQueryClient()
  const [search, setSearch] = useSearchParams()
  const profiles = useQuery(shareProfilesQuery(useClient()))
  const profileId = search.get('profile')
  const profile = profiles.data?.find(({ id }) => id === profileId) ?? null
  // A share that was named elsewhere, as while a stack is adapted, is filled in.
  const [typed, setTyped] = useState<Partial<ShareForm>>(() => {
    const named = shareAt(search.get('share') ?? '')
    return named === null ? {} : formOf(named)
  })
  const form = useMemo<ShareForm>(
    () => ({ ...(profile === null ? emptyShare : formOf(profile.share)), ...typed }),
    [profile, typed],
  )
  const read = useMemo(() => readShare(form), [form])
  const share = 'share' in read ? read.share : null
  const hasKept = profile !== null && (profile.password === 'saved' || profile.password === 'session')
  const keptBy = form.password === '' && hasKept ? profile.id : undefined
  const change = (part: Partial<ShareForm>) => setTyped((before) => ({ ...before, ...part }))
  const isLocal = form.kind === 'local'
  const password = form.password !== '' ? form.password : hasKept ? passwordPlace : ''
  const options = isLocal ? {} : share === null ? null : shareOptions(share, password)
  const run = useShareTest(connectionId)
  const doubt = isLocal ? null : unproven(share, run)
  const cannotTry = useBlocked() !== null
  const [waived, setWaived] = useState<string | null>(null)
  const isOwed = doubt === untried && !cannotTry && waived !== JSON.stringify(share)
  const owed = isOwed ? 'Test it on every node first' : null
  const save = () => {
    if (share === null) return
    openDialog('Save this share', (control) => (
      <SaveShareDialog
        share={share}
        password={form.password}
        profile={profile}
        doubt={doubt}
        control={control}
        onSaved={({ id }) => {
          void queryClient.invalidateQueries({ queryKey: shareKeys.profiles })
          setSearch({ profile: id }, { replace: true })
        }}
      />
    ))
  }
  return (
    <DetailPage
      scrolls
      head={<DetailHead crumb={{ label: 'Storage', to: address.storage(connectionId) }} title="New volume" />}
    >
      <div className={classes.columns}>
        <div className={classes.column}>
          <Panel title="Source">
            <div className={classes.form}>
              <SegmentedControl
                aria-label="Kind"
                data={kinds}
                value={form.kind}
                onChange={(kind) =>
                  change({ kind: kind === 'cifs' ? 'cifs' : kind === 'local' ? 'local' : 'nfs' })
                }
              />
              {!isLocal && (profiles.data?.length ?? 0) > 0 && (
                <Select
                  label="Saved share"
                  placeholder="None"
                  clearable
                  data={(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name }))}
                  value={profile?.id ?? null}
                  onChange={(id) => {
                    setTyped({})
                    setSearch(id === null ? {} : { profile: id }, { replace: true })
                  }}
                />
              )}
              {isLocal ? (
                <p className={classes.words}>
                  Each node keeps its own on its disk: what a task writes on one, tasks on others do not see.
                </p>
              ) : (
                <>
                  <ShareFields
                    connectionId={connectionId}
                    form={form}
                    errors={'errors' in read ? read.errors : {}}
                    onChange={change}
                    hasPassword={hasKept}
                  />
                  <div>
                    <DisabledReason reason={share === null ? 'The share is not described yet' : owed}>
                      <Button
                        variant="default"
                        leftSection={<IconDeviceFloppy size={14} stroke={1.6} aria-hidden />}
                        onClick={save}
                      >
                        Save this share…
                      </Button>
                    </DisabledReason>
                  </div>
                </>
              )}
            </div>
          </Panel>
        </div>
        <div className={classes.column}>
          {!isLocal && (
            <ShareTrial
              connectionId={connectionId}
              kind={form.kind}
              share={share}
              password={form.password}
              profile={profile?.id}
              run={run}
              onChange={change}
            />
          )}
          <UseVolume
            options={options}
            profile={keptBy}
            password={form.password}
            doubt={doubt}
            owed={owed}
            onWaive={() => setWaived(JSON.stringify(share))}
          />
        </div>
      </div>
    </DetailPage>
  )
}

// A share gets a name, to be used again; its password is sealed and kept here.

interface SaveShareDialogProps {
  readonly share: Share
  /** Empty: the one kept with `profile` stays. */
  readonly password: string
  /** The one it was filled in from: saved under the same name, it is replaced. */
  readonly profile: ShareProfile | null
  /** Why it may not work, as far as it was tried. */
  readonly doubt: string | null
  readonly control: DialogControl
  readonly onSaved: (profile: ShareProfile) => void
}

function SaveShareDialog(props: SaveShareDialogProps) {
  const { share, password, profile, doubt, control, onSaved } = props
  const client = useClient()
  const form = useFormState({
    initial: { name: profile?.name ?? '' },
    validate: ({ name }) => validIf(name.trim() !== '', name),
  })
  const kept = useSecretsKept()
  const save = async (name: string) => {
    const isSame = profile !== null && profile.name.toLowerCase() === name.trim().toLowerCase()
    onSaved(
      await client.volumes.saveProfile({
        name,
        share,
        ...(isSame ? { id: profile.id } : profile === null ? {} : { passwordOf: profile.id }),
        ...(password === '' ? {} : { password }),
      }),
    )
    control.close()
  }
  return (
    <ConfirmForm
      intro={`${doubt === null ? '' : `${doubt}. `}${
        share.kind === 'cifs' && share.user !== ''
          ? `It includes the password. ${kept}`
          : 'It can be chosen for the next volume, and for stacks.'
      }`}
      confirm="Save share"
      onClose={control.close}
      onConfirm={() => form.submit(save)}
      busy={form.isPending}
      waiting={!form.isValid}
      error={form.failure}
      hasField
    >
      <TextInput label="Name" {...form.text('name')} data-autofocus autoComplete="off" />
    </ConfirmForm>
  )
}

// A share is tried on every node before anything relies on it: begun, followed line by line, stopped.

interface ShareTrialProps {
  readonly connectionId: string
  /** A test of another kind of share says nothing about this one. */
  readonly kind: ShareForm['kind']
  /** Null while it is not described yet. */
  readonly share: Share | null
  /** As typed; empty: the one kept with `profile`. */
  readonly password: string
  readonly profile: string | undefined
  readonly run: ShareTestRun
  readonly onChange: (part: Partial<ShareForm>) => void
}

function ShareTrial({ connectionId, kind, share, password, profile, run, onChange }: ShareTrialProps) {
  const client = useClient()
  const blocked = useBlocked()
  const [typedImage, setImage] = useState<string | null>(null)
  const found = useQuery(testImageQuery(client, connectionId))
  const image = typedImage ?? found.data?.image ?? ''
  const test = run.tried?.kind === kind ? run.test : null
  const missing = share === null ? 'The share is not described yet' : image === '' ? 'Enter an image' : null
  // A fix applies only to the share that was tested.
  const fix =
    test?.ended === true && JSON.stringify(run.tried) === JSON.stringify(share) ? test.fix : undefined
  const applyFix = () => {
    if (share === null) return
    if (share.kind === 'nfs' && fix?.kind === 'use-nfs3') {
      onChange({ nfsVersion: '3' })
      run.begin({ share: { ...share, version: '3' }, password, profile, image })
    } else run.begin({ share, password, profile, image, createFolder: true })
  }
  return (
    <Panel
      title="Try it on every node"
      flush
      action={
        run.running ? (
          <Button
            size="xs"
            variant="default"
            leftSection={<IconPlayerStop size={13} stroke={1.6} aria-hidden />}
            onClick={run.stop}
          >
            Stop the test
          </Button>
        ) : (
          <DisabledReason reason={blocked ?? missing}>
            <Button
              size="xs"
              variant={test === null ? 'filled' : 'default'}
              leftSection={<IconPlayerPlay size={13} stroke={1.6} aria-hidden />}
              onClick={() => {
                if (share !== null) run.begin({ share, password, profile, image })
              }}
            >
              Test on every node
            </Button>
          </DisabledReason>
        )
      }
    >
      <div className={`${classes.form} ${classes.padded}`}>
        <p className={classes.words}>
          A short job mounts it on each node that takes tasks, writes, reads back, measures, and is removed.
          Nothing is saved.
        </p>
        <TextInput
          label="Image for the test"
          description="Any with a shell that every node has or can pull."
          value={image}
          onChange={(event) => setImage(event.currentTarget.value)}
          spellCheck={false}
        />
        {test !== null && (
          <p role="status" className={classes.words}>
            {run.stopped ? 'Stopped; what it made is being removed' : test.detail}.
          </p>
        )}
        {fix !== undefined && (
          <div>
            <Button size="xs" onClick={applyFix}>
              {fix.kind === 'use-nfs3' ? 'Use version 3' : 'Create the folder'} and test again
            </Button>
          </div>
        )}
        {run.error !== null && run.tried?.kind === kind && (
          <ErrorNotice error={run.error} title="The test could not begin." />
        )}
      </div>
      {test !== null && <ShareTestTable test={test} stopped={run.stopped} />}
    </Panel>
  )
}

// The form for a new local, NFS or CIFS volume. Before a network share can be saved or used, the user must
// either test it on every node or skip the test.
import { Button, TextInput, SegmentedControl, Select } from '@mantine/core'
import { IconPlayerPlay, IconPlayerStop, IconDeviceFloppy } from '@tabler/icons-react'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState, useMemo } from 'react'
import { useSearchParams } from 'react-router'
import type { Share, ShareProfile } from '#shared/model/data/networkShare.ts'
import { passwordPlaceholder, shareFromAddress, shareOptions } from '#shared/storage/shareOptions.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validIf } from '#ui/form/validation.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { type DialogControl, openDialog } from '#ui/dialog/openDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import { ShareFields } from './ShareFields.tsx'
import { ShareTestTable } from './ShareTestTable.tsx'
import classes from './Storage.module.css'
import { VolumeTargetPanel } from './VolumeTargetPanel.tsx'
import { emptyShare, toShareForm, parseShareForm, type ShareForm } from './shareForm.ts'
import { testImageQuery, shareKeys, shareProfilesQuery } from './shareQueries.ts'
import { getShareWarning, untestedWarning } from './shareWarning.ts'
import { type ShareTestRun, useShareTest } from './useShareTest.ts'
import { useCreateShareFolder } from './useCreateShareFolder.ts'

const kinds = [
  { value: 'nfs', label: 'NFS' },
  { value: 'cifs', label: 'CIFS' },
  { value: 'local', label: 'Local' },
]

export function NewVolumePage() {
  const connectionId = useConnectionId()
  const queryClient = useQueryClient()
  const [search, setSearch] = useSearchParams()
  const client = useClient()
  const profiles = useQuery(shareProfilesQuery(client, connectionId))
  const profileId = search.get('profile')
  const profile = profiles.data?.find(({ id }) => id === profileId) ?? null
  // Prefill the form from the `share` URL parameter, which is set when the user comes from the stack editor.
  const [edits, setEdits] = useState<Partial<ShareForm>>(() => {
    const linkedShare = shareFromAddress(search.get('share') ?? '')
    if (linkedShare !== null) return toShareForm(linkedShare)
    return search.get('kind') === 'local' ? { kind: 'local' } : {}
  })
  const form = useMemo<ShareForm>(
    () => ({ ...(profile === null ? emptyShare : toShareForm(profile.share)), ...edits }),
    [profile, edits],
  )
  const lacksPassword =
    profile?.password === 'missing' && form.kind === 'cifs' && form.user !== '' && form.password === ''
  const parsed = useMemo(
    () =>
      lacksPassword
        ? { errors: { password: 'The password is no longer saved. Enter it again.' } }
        : parseShareForm(form),
    [form, lacksPassword],
  )
  const share = 'share' in parsed ? parsed.share : null
  const hasSavedPassword =
    profile !== null && (profile.password === 'saved' || profile.password === 'session')
  const passwordProfile = form.password === '' && hasSavedPassword ? profile.id : undefined
  const isLocal = form.kind === 'local'
  const password = form.password !== '' ? form.password : hasSavedPassword ? passwordPlaceholder : ''
  const options = isLocal ? {} : share === null ? null : shareOptions(share, password)
  const run = useShareTest(connectionId)
  const warning = isLocal ? null : getShareWarning(share, run)
  const cannotTest = useDisabledReason() !== null
  const [skippedFor, setSkippedFor] = useState<string | null>(null)
  // The tested share does not include its password.
  const resetTest = () => {
    run.reset()
    setSkippedFor(null)
  }
  const change = (patch: Partial<ShareForm>) => {
    if ((patch.password ?? form.password) !== form.password) resetTest()
    setEdits((previous) => ({ ...previous, ...patch }))
  }
  const needsTest = warning === untestedWarning && !cannotTest && skippedFor !== JSON.stringify(share)
  const blockedReason = needsTest ? 'Test the share on every node first' : null
  const [typedImage, setImage] = useState<string | null>(null)
  const imageQuery = useQuery(testImageQuery(client, connectionId))
  const image = typedImage ?? imageQuery.data?.image ?? ''
  const createFolder = useCreateShareFolder(cannotTest ? null : share, {
    password: form.password,
    profile: profile?.id,
    image,
  })
  const save = () => {
    if (share === null) return
    openDialog('Save this share', (control) => (
      <SaveShareDialog
        share={share}
        password={form.password}
        profile={profile}
        warning={warning}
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
      head={
        <DetailHeader crumb={{ label: 'Storage', to: address.storage(connectionId) }} title="New volume" />
      }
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
                  label="Use a saved share"
                  placeholder="None"
                  clearable
                  data={(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name }))}
                  value={profile?.id ?? null}
                  onChange={(id) => {
                    resetTest()
                    setEdits({})
                    setSearch(id === null ? {} : { profile: id }, { replace: true })
                  }}
                />
              )}
              {isLocal ? (
                <p className={classes.description}>
                  Each node stores a separate volume on its own disk. Tasks on different nodes do not share
                  data.
                </p>
              ) : (
                <>
                  <ShareFields
                    connectionId={connectionId}
                    form={form}
                    errors={'errors' in parsed ? parsed.errors : {}}
                    onChange={change}
                    hasPassword={hasSavedPassword}
                  />
                  {share !== null && (
                    <div>
                      <DisabledReason reason={blockedReason}>
                        <Button
                          variant="default"
                          leftSection={<IconDeviceFloppy size={14} stroke={1.6} aria-hidden />}
                          onClick={save}
                        >
                          Save this share…
                        </Button>
                      </DisabledReason>
                    </div>
                  )}
                </>
              )}
            </div>
          </Panel>
        </div>
        <div className={classes.column}>
          {!isLocal && (
            <div hidden={share === null && run.test === null}>
              <ShareTestPanel
                image={image}
                onImageChange={setImage}
                kind={form.kind}
                share={share}
                password={form.password}
                profile={profile?.id}
                run={run}
                onChange={change}
              />
            </div>
          )}
          <VolumeTargetPanel
            options={options}
            profile={passwordProfile}
            password={form.password}
            warning={warning}
            blockedReason={blockedReason}
            needsNoCopy={
              !isLocal && warning === null && run.test?.lines.some(({ rootSquash }) => rootSquash) === true
            }
            createFolder={createFolder}
            image={image}
            isExactPath={search.has('share')}
            onSkipTest={() => setSkippedFor(JSON.stringify(share))}
          />
        </div>
      </div>
    </DetailPage>
  )
}

interface SaveShareDialogProps {
  readonly share: Share
  /** If empty, the password saved with `profile` is kept. */
  readonly password: string
  /** The saved network share that was loaded into the form. Saving with the same name overwrites that share. */
  readonly profile: ShareProfile | null
  /** The warning to show if the share has not been tested or has failed its test. */
  readonly warning: string | null
  readonly control: DialogControl
  readonly onSaved: (profile: ShareProfile) => void
}

function SaveShareDialog(props: SaveShareDialogProps) {
  const { share, password, profile, warning, control, onSaved } = props
  const client = useClient()
  const form = useFormState({
    initial: { name: profile?.name ?? '' },
    validate: ({ name }) => validIf(name.trim() !== '', name),
  })
  const storageNote = useSecretStorageNote()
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
      intro={`${warning === null ? '' : `${warning}. `}${
        share.kind === 'cifs' && share.user !== ''
          ? `The password is saved with the share. ${storageNote}`
          : 'You can reuse a saved share for new volumes and stacks.'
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

interface ShareTestPanelProps {
  readonly image: string
  readonly onImageChange: (image: string) => void
  /** The selected share type. Test results for any other type are hidden. */
  readonly kind: ShareForm['kind']
  /** Null until the form is valid. */
  readonly share: Share | null
  /** If empty, the password saved with `profile` is used. */
  readonly password: string
  readonly profile: string | undefined
  readonly run: ShareTestRun
  readonly onChange: (patch: Partial<ShareForm>) => void
}

function ShareTestPanel({
  image,
  onImageChange,
  kind,
  share,
  password,
  profile,
  run,
  onChange,
}: ShareTestPanelProps) {
  const blocked = useDisabledReason()
  const test = run.testedShare?.kind === kind ? run.test : null
  // A failed test can suggest a fix. Offer that fix only if the share has not been edited since the test.
  const fix =
    test?.ended === true && JSON.stringify(run.testedShare) === JSON.stringify(share) ? test.fix : undefined
  const applyFix = () => {
    if (share === null) return
    if (share.kind === 'nfs' && fix?.kind === 'use-nfs3') {
      onChange({ nfsVersion: '3' })
      run.start({ share: { ...share, version: '3' }, password, profile, image })
    } else run.start({ share, password, profile, image, createFolder: true })
  }
  return (
    <Panel
      title="Test the share"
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
          share !== null && (
            <DisabledReason reason={blocked ?? (image === '' ? 'Enter an image' : null)}>
              <Button
                size="xs"
                variant="default"
                leftSection={<IconPlayerPlay size={13} stroke={1.6} aria-hidden />}
                onClick={() => run.start({ share, password, profile, image })}
              >
                Test on every node
              </Button>
            </DisabledReason>
          )
        )
      }
    >
      <div className={`${classes.form} ${classes.padded}`}>
        <p className={classes.description}>
          A temporary job mounts the share on each active node, writes a test file, reads it back and measures
          the speed. Nothing is saved.
        </p>
        <TextInput
          label="Image for the test"
          description="The image must include a shell. Every node must have the image or be able to pull it."
          value={image}
          onChange={(event) => onImageChange(event.currentTarget.value)}
          spellCheck={false}
        />
        {test !== null && (
          <p role="status" className={classes.description}>
            {run.stopped ? 'Stopped; cleaning up' : test.detail}.
          </p>
        )}
        {fix !== undefined && (
          <div>
            <Button variant="default" size="xs" onClick={applyFix}>
              {fix.kind === 'use-nfs3' ? 'Use version 3' : 'Create the folder'} and test again
            </Button>
          </div>
        )}
        {run.error !== null && run.testedShare?.kind === kind && (
          <ErrorNotice error={run.error} title="The test could not start." />
        )}
      </div>
      {test !== null && <ShareTestTable test={test} stopped={run.stopped} />}
    </Panel>
  )
}

// Opens the stack editor, the service form or the app form, filled in through its draft.
import { useMutation } from '@tanstack/react-query'
import { useNavigate } from 'react-router'
import type { GitLocation, StackSource } from '#shared/model/swarm/stack.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { address } from '#api/pageUrls.ts'
import { useStackScope } from '#api/useStackScope.ts'
import type { AppDraft } from '../apps/new/NewAppPage.tsx'
import { prefillDraft } from '../drafts/prefillDraft.ts'
import { emptyForm, type FormValues } from '../services/form/formValues.ts'
import { stackDraftKey, startDraft, type StackDraft } from '../stackDrafts/stackDraft.ts'
import { isComposeProject, translateDraft } from '../stackDrafts/translateDraft.ts'
import type { Selection } from '../stacks/editor/readFiles.ts'
import { listComposeChoices } from '../stacks/editor/RepositoryForm.tsx'
import { readUpload } from './readUpload.ts'
import { suggestGitName, suggestName, suggestServiceName } from './suggestName.ts'

export type DeployForms = ReturnType<typeof useDeployForms>

/** Files from the browser, a path on the computer that runs Swarmdeck, or null if the user canceled. */
type FileChoice = Selection | string | null

const toStackName = (name: string): string => name.toLowerCase().replace(/[^a-z0-9_.-]+/g, '-')

export function useDeployForms() {
  const connectionId = useConnectionId()
  const { client, drafts } = useApi()
  const allowedStacks = useStackScope()
  const navigate = useNavigate()
  const openStack = async (draft: StackDraft) => {
    const show = () => void navigate(address.stackDraft(connectionId))
    const name = toStackName(draft.name)
    await startDraft(drafts.open(stackDraftKey(connectionId, null)), { ...draft, name }, show)
    show()
  }
  const toDraft = async (source: StackSource, name: string): Promise<StackDraft> => {
    const draft = { name: toStackName(name), source, isUnedited: true }
    if (!(await isComposeProject(client, source))) return draft
    const translate = (wanted: string) =>
      translateDraft(client, connectionId, {
        ...draft,
        // A token that is limited to stacks cannot translate under another name.
        name: allowedStacks?.includes(wanted) === false ? (allowedStacks[0] ?? '') : wanted,
      })
    const translated = await translate(draft.name)
    const projectName = translated.translation?.projectName ?? draft.name
    // The translation contains the stack's name, and uses the choices stored under that name.
    return projectName === draft.name ? translated : translate(toStackName(projectName))
  }
  const openApp = (source: GitLocation) => {
    const draft = drafts.open<AppDraft>({ connectionId, form: 'app', subject: '' })
    void prefillDraft(draft, { source, edits: {} }, () => void navigate(address.newApp(connectionId)))
  }
  /** Without a Compose file, the source is returned, to be opened as an app. */
  const readOrigin = async (read: Promise<StackSource>, location: GitLocation, name: string) => {
    const source = await read.catch((error: unknown) => {
      if (allowedStacks === null && listComposeChoices(errorData(error))?.length === 0) return null
      throw error
    })
    return source === null ? location : toDraft(source, name)
  }
  const openFound = (found: StackDraft | GitLocation) =>
    'url' in found ? openApp(found) : void openStack(found)
  const readChoice = async (chosen: FileChoice): Promise<StackDraft | GitLocation | null> => {
    if (chosen === null) return null
    if (typeof chosen === 'string')
      return readOrigin(
        client.stacks.readFolder({ path: chosen }),
        { url: chosen, ref: '', path: '' },
        suggestName(chosen),
      )
    return toDraft(await readUpload(client, chosen), chosen.folderName)
  }
  const reading = useMutation({ mutationFn: (read: () => ReturnType<typeof readChoice>) => read() })
  const open = (read: () => ReturnType<typeof readChoice>) =>
    reading.mutate(read, { onSuccess: (found) => found && openFound(found) })
  return {
    reading,
    openApp,
    /** The signal keeps a slow clone from opening a page after the user has left. */
    openRepository: async (location: GitLocation, signal: AbortSignal) => {
      const found = await readOrigin(
        client.stacks.readGit(location, { signal }),
        location,
        suggestGitName(location),
      )
      if (!signal.aborted) openFound(found)
    },
    openStack,
    openFiles: (chosen: FileChoice | Promise<FileChoice>) => open(async () => readChoice(await chosen)),
    openPasted: (source: StackSource, name: string) =>
      open(async () => ({ ...(await toDraft(source, name)), isUnedited: false })),
    openService: (image?: string) => {
      const show = (): void => void navigate(address.newService(connectionId))
      if (image === undefined) return show()
      const draft = drafts.open<FormValues>({ connectionId, form: 'service', subject: '' })
      void prefillDraft(draft, { ...emptyForm, image, name: suggestServiceName(image) }, show)
    },
  }
}

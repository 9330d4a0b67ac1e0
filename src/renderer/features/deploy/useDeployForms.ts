// Opens the stack editor, the service form or the app form, filled in through its draft.
import { useMutation } from '@tanstack/react-query'
import { useNavigate } from 'react-router'
import { AppError } from '../../../shared/errors.ts'
import type { GitLocation } from '../../../shared/model/swarm/stack.ts'
import { useApi } from '../../api/ApiProvider.tsx'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { address } from '../../api/pageUrls.ts'
import type { AppDraft } from '../apps/new/NewAppPage.tsx'
import { prefillDraft } from '../drafts/prefillDraft.ts'
import { emptyForm, type FormValues } from '../services/form/formValues.ts'
import { stackDraftKey, startDraft, type StackDraft } from '../stackDrafts/stackDraft.ts'
import { readFiles, sourceOfFiles, type Selection } from '../stacks/editor/readFiles.ts'
import { suggestName, suggestServiceName } from './suggestName.ts'

export type DeployForms = ReturnType<typeof useDeployForms>

/** Files from the browser, a path on the computer that runs Swarmdeck, or null if the user canceled. */
type FileChoice = Selection | string | null

export function useDeployForms() {
  const connectionId = useConnectionId()
  const { client, drafts } = useApi()
  const navigate = useNavigate()
  const openStack = async (draft: StackDraft) => {
    const show = () => void navigate(address.stackDraft(connectionId))
    const name = draft.name.toLowerCase().replace(/[^a-z0-9_.-]+/g, '-')
    await startDraft(drafts.open(stackDraftKey(connectionId, null)), { ...draft, name }, show)
    show()
  }
  const reading = useMutation({
    mutationFn: async (pending: FileChoice | Promise<FileChoice>) => {
      const chosen = await pending
      if (chosen === null) return null
      if (typeof chosen === 'string')
        return { source: await client.stacks.readFolder({ path: chosen }), name: suggestName(chosen) }
      const source = sourceOfFiles(await readFiles(chosen.files))
      if (source === null)
        throw new AppError('input.invalid', 'None of the selected files is a YAML file.', {
          hint: 'Include the Compose file, such as docker-compose.yml.',
        })
      return { source, name: chosen.folderName }
    },
  })
  return {
    reading,
    openStack,
    openFiles: (chosen: FileChoice | Promise<FileChoice>) =>
      reading.mutate(chosen, {
        onSuccess: (draft) => {
          if (draft !== null) void openStack({ ...draft, isUnedited: true })
        },
      }),
    openService: (image?: string) => {
      const show = (): void => void navigate(address.newService(connectionId))
      if (image === undefined) return show()
      const draft = drafts.open<FormValues>({ connectionId, form: 'service', subject: '' })
      void prefillDraft(draft, { ...emptyForm, image, name: suggestServiceName(image) }, show)
    },
    openApp: (source?: GitLocation) => {
      const show = (): void => void navigate(address.newApp(connectionId))
      if (source === undefined) return show()
      const draft = drafts.open<AppDraft>({ connectionId, form: 'app', subject: '' })
      void prefillDraft(draft, { source, edits: {} }, show)
    },
  }
}

// Reads a text file, tracks the user's changes and saves them.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'
import { useApi } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { contentQuery, foldersKey, type FileSource } from './fileSource.ts'
import { useUnsavedFiles } from './useUnsavedFiles.ts'

export type FileEdit = ReturnType<typeof useFileEdit>

export function useFileEdit(source: FileSource, path: string) {
  const { scope } = source
  const { client, queryClient } = useApi()
  const options = contentQuery(client, scope, path)
  const content = useQuery(options)
  const unsaved = useUnsavedFiles(source)
  const stored = content.data?.kind === 'text' ? content.data : null
  const edited = unsaved.find(path)

  const saving = useMutation({
    mutationFn: (file: { text: string; version: string }) => client.files.save({ ...scope, path, ...file }),
    onSuccess: ({ version }, { text }) => {
      queryClient.setQueryData(options.queryKey, (open) => open && { kind: 'text' as const, text, version })
      // The user may have continued typing.
      const latestText = unsaved.find(path)?.text ?? text
      if (latestText === text) unsaved.remove(path)
      else unsaved.set(path, latestText, version)
    },
    onError: async (error) => {
      if (errorData(error).code === 'file.changed') await content.refetch()
    },
    onSettled: () => void queryClient.invalidateQueries({ queryKey: foldersKey(scope) }),
    gcTime: 0,
  })

  const isDirty = edited !== undefined && edited.text !== stored?.text
  const hasConflict = isDirty && stored !== null && stored.version !== edited.version
  // The user undid the changes, or a save succeeded but its response was lost.
  const isDraftObsolete = edited !== undefined && !isDirty && !saving.isPending
  useEffect(() => {
    if (!isDraftObsolete) return
    unsaved.remove(path)
    saving.reset()
  })

  const send = (version?: string) => {
    const file = unsaved.find(path)
    if (file !== undefined && !saving.isPending)
      saving.mutate({ text: file.text, version: version ?? file.version })
  }
  const saveError = isDirty && saving.error !== null ? errorData(saving.error) : null
  return {
    content,
    isLoading: !unsaved.state.isLoaded || (content.isPending && edited === undefined),
    /** Null if the file is not text or could not be read, and has no unsaved changes. */
    text: edited?.text ?? stored?.text ?? null,
    isDirty,
    isSaving: saving.isPending,
    isSaved: saving.isSuccess && !isDirty,
    /** The file's current text, if it changed after the user started editing. */
    conflictingText: hasConflict ? stored.text : null,
    saveError: hasConflict && saveError?.code === 'file.changed' ? null : saveError,
    draftError: isDirty ? unsaved.state.error : null,
    change: (text: string) => {
      const base = unsaved.find(path) ?? stored
      if (base !== null) unsaved.set(path, text, base.version)
    },
    save: () => send(),
    overwrite: () => send(stored?.version),
    discard: () => {
      unsaved.discard(path)
      saving.reset()
    },
  }
}

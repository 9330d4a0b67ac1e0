// The starting point for every new stack, app and service. The field's text can contain passwords, so it stays
// in memory until the user opens a form with it.
import { Button, Loader } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import {
  useEffect,
  useEffectEvent,
  useMemo,
  useRef,
  useState,
  type DragEvent,
  type KeyboardEvent,
} from 'react'
import { flushSync } from 'react-dom'
import { Link, useSearchParams } from 'react-router'
import { MAX_FILE_CHARS } from '#shared/text/sizeLimits.ts'
import { isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import type { GitLocation } from '#shared/model/swarm/stack.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { address } from '#api/pageUrls.ts'
import { templatesQuery } from '#api/queries.ts'
import { useStackScope } from '#api/useStackScope.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { findImageLogo } from '#ui/logo/logos.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { PageHeader } from '#ui/page/PageHeader.tsx'
import type { AppDraft } from '../apps/new/NewAppPage.tsx'
import { useDraft } from '../drafts/useDraft.ts'
import { stackDraftKey } from '../stackDrafts/stackDraft.ts'
import { getDroppedPath, selectionFromDrop } from '../stacks/editor/readFiles.ts'
import { RepositoryForm } from '../stacks/editor/RepositoryForm.tsx'
import { SampleProjectNotice } from '../stacks/SampleProjectNotice.tsx'
import { templateKey, type TemplateForm } from '../stacks/templates/templateForm.ts'
import { TemplatePane } from '../stacks/templates/TemplatePane.tsx'
import { recognizeInput } from './recognizeInput.ts'
import { matchesName, searchTemplates } from './searchTemplates.ts'
import { SourceCards } from './SourceCards.tsx'
import { TemplateGallery } from './TemplateGallery.tsx'
import { useDeployForms } from './useDeployForms.ts'
import classes from './Deploy.module.css'

const MAX_FIELD_ROWS = 12

export function DeployPage() {
  const connectionId = useConnectionId()
  return <Deploy key={connectionId} connectionId={connectionId} />
}

function Deploy({ connectionId }: { readonly connectionId: string }) {
  const { client, drafts } = useApi()
  const forms = useDeployForms()
  const { data, error, refetch } = useQuery(templatesQuery(client, connectionId))
  const [{ value: draft }] = useDraft(stackDraftKey(connectionId, null))
  const [search, setSearch] = useSearchParams()
  const [text, setText] = useState('')
  const [appSource] = useState(() => {
    const subject = search.get('app')
    return subject === null
      ? undefined
      : drafts.open<AppDraft>({ connectionId, form: 'app', subject }).get().value?.source
  })
  const appFolder = appSource && toLocalFolder(appSource)
  const [gitStack, setGitStack] = useState(appFolder ? null : (appSource ?? readLinkedRepository(search)))
  const openAppFolder = useEffectEvent(() => appFolder && forms.openFiles(appFolder))
  useEffect(() => void openAppFolder(), [])
  const canCreateApp = useStackScope() === null
  // Each template has its own form values, so that no input is lost when the user switches templates.
  const [templateForms, setTemplateForms] = useState<Readonly<Record<string, TemplateForm>>>({})
  const [isDragOver, setDragOver] = useState(false)
  const page = useRef<HTMLDivElement>(null)
  const find = (selector: string) => page.current?.querySelector<HTMLElement>(selector)

  const input = useMemo(() => recognizeInput(text), [text])
  // An oversized paste never enters the field, because its layout would freeze the window.
  const shownText = text.length > MAX_FILE_CHARS ? '' : text
  const isSearch = input.kind === 'search' || (input.kind === 'image' && /^[\w.-]+$/.test(text.trim()))
  const query = isSearch ? text : ''
  const matches = searchTemplates(data?.templates ?? [], query)
  const [best] = matches
  // A word is both a search and an image. A well-known image wins over a template that only mentions it.
  const isTemplateDefault =
    isSearch &&
    best !== undefined &&
    (input.kind !== 'image' || matchesName(best, query) || !findImageLogo(input.image))
  const selected = data?.templates.find((each) => templateKey(each) === search.get('template'))

  const closeForm = () => {
    const opener = find('a[aria-current=true]') ?? find('textarea')
    opener?.focus()
    setGitStack(null)
    setSearch({}, { replace: true })
  }
  const onFieldKey = (event: KeyboardEvent<HTMLTextAreaElement>) => {
    if (event.nativeEvent.isComposing || event.shiftKey) return
    const card = find('[data-default]')?.parentElement
    // As in a shell, a trailing backslash continues a command on the next line.
    if (event.key === 'Enter' && !text.endsWith(' \\')) card?.click()
    else if (event.key === 'ArrowDown' && event.currentTarget.selectionStart === text.length)
      (card ?? find(`.${classes.card}`))?.focus()
    else return
    event.preventDefault()
  }
  const onDrag = (event: DragEvent) => {
    if (!event.dataTransfer.types.includes('Files')) return
    event.preventDefault()
    setDragOver(event.type === 'dragover')
    if (event.type === 'drop')
      forms.openFiles(getDroppedPath(event.dataTransfer) ?? selectionFromDrop(event.dataTransfer))
  }
  return (
    <div
      ref={page}
      className={classes.page}
      data-fill
      data-over={isDragOver || undefined}
      onDragOver={onDrag}
      onDragLeave={onDrag}
      onDrop={onDrag}
      onKeyDown={(event) => {
        const closesDropdown =
          event.target instanceof Element && event.target.hasAttribute('data-mantine-stop-propagation')
        if (event.key === 'Escape' && !event.defaultPrevented && !closesDropdown) closeForm()
      }}
    >
      <div className={classes.scroll}>
        <PageHeader
          title="Deploy"
          actions={
            draft !== null && (
              <Button component={Link} to={address.stackDraft(connectionId)} variant="default">
                Continue draft{draft.name === '' ? '' : ` of ${draft.name}`}
              </Button>
            )
          }
        />
        <div className={classes.body}>
          <div className={classes.field}>
            {forms.reading.isPending ? (
              <Loader size={20} role="status" aria-label="Reading the files" />
            ) : (
              <IconSearch size={20} stroke={1.6} aria-hidden />
            )}
            <textarea
              {...plainText}
              autoFocus
              aria-label="Search or paste"
              placeholder="Search templates, or paste an image, a path, a Git URL, a Compose file or a docker run command"
              rows={shownText.split('\n', MAX_FIELD_ROWS).length}
              value={shownText}
              onPaste={(event) => {
                const pasted = event.clipboardData.getData('text')
                if (pasted.length <= MAX_FILE_CHARS) return
                event.preventDefault()
                setText(pasted)
              }}
              onChange={(event) => {
                setText(event.currentTarget.value)
                setGitStack(null)
                forms.reading.reset()
              }}
              onKeyDown={onFieldKey}
            />
          </div>
          <div className={classes.sources} aria-live="polite">
            <SourceCards
              input={input}
              isImageDefault={input.kind === 'image' && !isTemplateDefault}
              forms={forms}
              onGitStack={setGitStack}
              onPath={() => {
                flushSync(() => setText('/'))
                forms.reading.reset()
                find('textarea')?.focus()
                page.current?.querySelector('textarea')?.select()
              }}
            />
          </div>
          {text === '' && <SampleProjectNotice />}
          {forms.reading.error !== null && <ErrorNotice error={errorData(forms.reading.error)} />}
          {gitStack !== null && (
            <RepositoryForm
              title="Git repository"
              submitLabel="Read repository"
              initial={gitStack}
              // A link must not start a clone.
              submitsAtOnce={gitStack.url !== '' && !search.has('url')}
              onSubmit={forms.openRepository}
              onApp={canCreateApp ? forms.openApp : undefined}
            />
          )}
          {data !== undefined ? (
            // The key resets the category, so that a new search covers all templates.
            <TemplateGallery
              key={query}
              templates={matches}
              selected={selected}
              isFirstDefault={isTemplateDefault}
            />
          ) : error === null ? (
            <LoadingRows label="Reading the templates" />
          ) : (
            <ErrorNotice
              title="The templates could not be read."
              error={errorData(error)}
              onRetry={() => void refetch()}
            />
          )}
        </div>
      </div>
      {selected !== undefined && (
        <TemplatePane
          key={templateKey(selected)}
          template={selected}
          form={templateForms[templateKey(selected)]}
          onForm={(form) => setTemplateForms({ ...templateForms, [templateKey(selected)]: form })}
          onClose={closeForm}
        />
      )}
    </div>
  )
}

const toLocalFolder = ({ url, ref, path }: GitLocation): string | undefined =>
  isAbsoluteLocalPath(url) && ref === '' && !/\.git\/?$/.test(url) ? `${url}/${path}` : undefined

function readLinkedRepository(search: URLSearchParams): GitLocation | null {
  const url = search.get('url')
  return url === null ? null : { url, ref: search.get('ref') ?? '', path: search.get('path') ?? '' }
}

// Streams uploads from the UI into containers. If the container has a shell, files are written under temporary
// names and then moved into place, so an interrupted upload leaves existing files intact.
import { randomBytes, randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { AppError } from '../../../../shared/errors.ts'
import { inFolder, mostBytes, topOf } from '../../../../shared/model/containerFile.ts'
import { execIn } from '../../../core/docker/execIn.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { memoryFile, tarOf, type TarEntry } from '../../../core/docker/tar.ts'
import type { TaskContainer } from '../taskContainer.ts'
import { listFolder, type ListedFile } from './listFolder.ts'

export interface NewFile {
  /** Relative to the target folder, such as `note.txt` or `site/css/main.css`. */
  readonly name: string
  readonly bytes: number
}

export interface UploadWish {
  readonly folder: string
  readonly files: readonly NewFile[]
  readonly replace: boolean
}

interface Upload {
  readonly intake: Intake
  readonly stop: AbortController
  /** Resolves when all files are in place. */
  readonly done: Promise<void>
  timer: NodeJS.Timeout | null
}

/** An upload is canceled if the client sends nothing for this long. */
const patienceMs = 60_000
const tidyMs = 15_000

/** Tracks uploads in progress. */
export class Uploads {
  readonly #all = new Map<string, Upload>()

  /**
   * @param onEnd called once, with the error if the upload failed
   * @returns the upload ID and the names that already exist. The ID is null if any exist and `replace` is false.
   */
  async begin(
    container: TaskContainer,
    wish: UploadWish,
    onEnd: (error: AppError | null) => void,
    signal: AbortSignal,
  ): Promise<{ readonly id: string | null; readonly existing: string[] }> {
    const { folder, files, replace } = wish
    if (files.reduce((sum, { bytes }) => sum + bytes, 0) > mostBytes)
      throw new AppError('input.invalid', `A single upload is limited to ${mostBytes / 2 ** 30} GiB.`, {
        hint: `Copy the files with this command on ${container.node}: docker cp FILE ${container.id.slice(0, 12)}:${folder}`,
      })
    const { files: present, self, hasShell } = await listFolder(container, folder, signal)
    const known = new Map(present.map((each) => [each.name, each]))
    const tops = new Map(files.map(({ name }) => [topOf(name), name.includes('/')]))
    const existing = [...tops.keys()].flatMap((name) => known.get(name) ?? [])
    const barred = existing.find(({ name, opens }) => opens !== tops.get(name))
    if (barred !== undefined)
      throw new AppError(
        'engine.conflict',
        `${barred.name} already exists as a ${barred.opens ? 'folder' : 'file'} in ${folder}.`,
        { hint: 'Rename the file or folder you are uploading, or choose another destination.' },
      )
    if (existing.length > 0 && !replace) return { id: null, existing: existing.map(({ name }) => name) }
    const mark = hasShell ? `.swarmdeck-${randomBytes(6).toString('hex')}-` : null
    if (mark !== null) await probe(container, folder, `${mark}probe`, signal)
    const id = randomUUID()
    const intake = new Intake()
    const stop = new AbortController()
    const owner = self === null ? { uid: 0, gid: 0 } : { uid: self.uid, gid: self.gid }
    const done = write({ container, folder, files, known, owner, mark, intake }, stop.signal)
    done.then(
      () => onEnd(null),
      (error: unknown) => {
        const said = toAppError(error, `Uploading to ${container.name}`)
        intake.end(said)
        onEnd(said)
      },
    )
    this.#all.set(id, { intake, stop, done, timer: null })
    this.#await(id)
    return { id, existing: existing.map(({ name }) => name) }
  }

  /** Throws the upload's error if it has already failed. */
  async take(id: string, bytes: Uint8Array): Promise<void> {
    const { intake } = this.#get(id)
    this.#await(id)
    await intake.give(bytes)
  }

  async end(id: string): Promise<void> {
    const { done } = this.#get(id)
    this.#forget(id)
    await done
  }

  async cancel(id: string): Promise<void> {
    const upload = this.#all.get(id)
    if (upload === undefined) return
    this.#forget(id)
    upload.stop.abort(new AppError('cancelled', 'The upload was canceled.'))
    await upload.done.catch(() => {})
  }

  close(): void {
    for (const id of this.#all.keys()) void this.cancel(id)
  }

  #get(id: string): Upload {
    const upload = this.#all.get(id)
    if (upload === undefined) throw new AppError('cancelled', 'This upload is no longer active.')
    return upload
  }

  #await(id: string): void {
    const upload = this.#get(id)
    if (upload.timer !== null) clearTimeout(upload.timer)
    upload.timer = setTimeout(() => void this.cancel(id), patienceMs).unref()
  }

  #forget(id: string): void {
    const { timer } = this.#get(id)
    if (timer !== null) clearTimeout(timer)
    this.#all.delete(id)
  }
}

interface Writing {
  readonly container: TaskContainer
  readonly folder: string
  readonly files: readonly NewFile[]
  readonly known: ReadonlyMap<string, ListedFile>
  readonly owner: { readonly uid: number; readonly gid: number }
  /** If null, files are written directly under their final names. */
  readonly mark: string | null
  readonly intake: Intake
}

async function write(writing: Writing, signal: AbortSignal): Promise<void> {
  const { container, folder, files, mark } = writing
  const { engine, id } = container
  const tops = [...new Set(files.map(({ name }) => topOf(name)))]
  const written = new Map(tops.map((name, index) => [name, mark === null ? name : `${mark}${index}`]))
  try {
    await putArchive(container, folder, entriesOf(writing, written), signal)
    if (mark === null) return
    const { uid, gid } = writing.owner
    // Move in batches to stay below the argument limit.
    for (let at = 0; at < tops.length; at += 200) {
      const pairs = tops.slice(at, at + 200).flatMap((name) => [`./${written.get(name) ?? ''}`, `./${name}`])
      const command = ['sh', '-c', moveAll, 'sh', folder, `${uid}:${gid}`, ...pairs]
      const { code, stderr } = await execIn(engine, id, command, { signal, user: '0' })
      if (code !== 0) throw notMoved(stderr)
    }
  } catch (error) {
    if (mark !== null) await tidy(container, folder, mark).catch(() => {})
    throw signal.aborted ? signal.reason : error
  }
}

/** When merging into an existing folder, replaced files and existing folders keep their owner and mode. */
export const moveAll = [
  'cd "$1" || exit 1; O=$2; F=$PWD; export O; shift 2',
  'while [ $# -gt 0 ]; do',
  'if [ -d "$1" ] && [ -d "$2" ]; then',
  'T=$F/$2; export T; cd "$1" || exit 1',
  `find . -type d -exec sh -c 'for d; do [ -d "$T/$d" ] || { mkdir "$T/$d" && chown "$O" "$T/$d"; } || exit 1; done' sh {} + || exit 1`,
  `find . -type f -exec sh -c 'for f; do if [ -e "$T/$f" ]; then cat "$f" >"$T/$f"; else mv "$f" "$T/$f"; fi || exit 1; done' sh {} + || exit 1`,
  'cd "$F" && rm -rf "$1" || exit 1',
  'else mv -f "$1" "$2" || exit 1; fi',
  'shift 2; done',
].join('\n')

/** @param tempNames maps each top-level name to the name that it is first written under */
function* entriesOf(
  { files, known, owner, mark, intake }: Writing,
  written: ReadonlyMap<string, string>,
): Generator<TarEntry> {
  const made = new Set<string>()
  for (const { name, bytes } of files) {
    const top = topOf(name)
    const path = `${written.get(top) ?? top}${name.slice(top.length)}`
    // Direct writes omit folder entries, which would reset the permissions of existing folders. Missing
    // folders are created anyway.
    const parts = mark === null ? [] : path.split('/').slice(0, -1)
    for (const at of parts.keys()) {
      const folder = parts.slice(0, at + 1).join('/')
      if (made.has(folder)) continue
      made.add(folder)
      yield { path: folder, mode: 0o755, owner, mtime: new Date(), content: { kind: 'folder' } }
    }
    const before = known.get(name)
    const isReplaced = before?.kind === 'file'
    yield {
      path,
      mode: isReplaced ? before.mode : 0o644,
      owner: isReplaced ? { uid: before.uid, gid: before.gid } : owner,
      mtime: new Date(),
      content: { kind: 'file', size: bytes, read: () => intake.take(bytes) },
    }
  }
}

async function tidy({ engine, id }: TaskContainer, folder: string, mark: string): Promise<void> {
  await execIn(engine, id, ['sh', '-c', 'cd "$1" && rm -rf "./$2"*', 'sh', folder, mark], {
    signal: AbortSignal.timeout(tidyMs),
    user: '0',
  })
}

async function putArchive(
  { engine, id, name }: TaskContainer,
  folder: string,
  entries: Iterable<TarEntry>,
  signal: AbortSignal,
): Promise<void> {
  const body = Readable.from(tarOf(entries))
  signal.addEventListener('abort', () => body.destroy(), { once: true })
  try {
    await engine.docker
      .getContainer(id)
      .putArchive(body, { path: folder, abortSignal: signal, noOverwriteDirNonDir: 'true' })
  } catch (error) {
    throw signal.aborted ? signal.reason : refused(error, name, folder)
  } finally {
    body.destroy()
  }
}

/** Docker writes underneath a tmpfs mount, out of the container's sight. An empty test file detects this. */
async function probe(
  container: TaskContainer,
  folder: string,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  await putArchive(container, folder, [memoryFile(file, new Uint8Array())], signal)
  const { engine, id, name } = container
  const { code } = await execIn(engine, id, ['sh', '-c', 'rm "$1"', 'sh', inFolder(folder, file)], {
    signal,
    user: '0',
  })
  if (code !== 0)
    throw new AppError(
      'engine.invalid',
      `Docker cannot write to ${folder} in ${name}: it is in memory (tmpfs).`,
      {
        hint: 'Upload to another folder and move the files there in a terminal.',
      },
    )
}

const notMoved = (stderr: string): AppError =>
  new AppError('engine.invalid', `The files could not be moved into place: ${stderr.trim()}`, {
    hint: 'Individually mounted files, such as configs and secrets, cannot be replaced inside a container.',
  })

function refused(error: unknown, name: string, folder: string): AppError {
  const said = toAppError(error, `Uploading to ${folder} in ${name}`)
  if (/read-only/i.test(said.message) && said.code !== 'engine.notFound')
    return new AppError('engine.invalid', `${folder} in ${name} is read-only.`, {
      hint: 'Upload to a writable volume instead.',
      cause: error,
    })
  return said
}

/** Backpressure is applied to the client above this size. */
const mostWaiting = 2 * 2 ** 20

/** Holds data that the client has sent and Docker has not consumed yet. */
export class Intake {
  #waiting: Uint8Array[] = []
  #length = 0
  #ended: AppError | null = null
  #wake = (): void => {}
  #goOn: Array<() => void> = []

  /** Resolves when the buffer can accept more data. */
  async give(bytes: Uint8Array): Promise<void> {
    if (this.#ended !== null) throw this.#ended
    this.#waiting.push(bytes)
    this.#length += bytes.length
    this.#wake()
    if (this.#length > mostWaiting) await new Promise<void>((resolve) => this.#goOn.push(resolve))
    if (this.#ended !== null) throw this.#ended
  }

  end(error: AppError): void {
    this.#ended = error
    this.#wake()
    this.#release()
  }

  async *take(size: number): AsyncGenerator<Uint8Array> {
    let left = size
    while (left > 0) {
      const first = this.#waiting.shift()
      if (first === undefined) {
        if (this.#ended !== null) throw this.#ended
        await new Promise<void>((resolve) => (this.#wake = resolve))
        continue
      }
      const piece = first.subarray(0, left)
      if (piece.length < first.length) this.#waiting.unshift(first.subarray(piece.length))
      left -= piece.length
      this.#length -= piece.length
      if (this.#length <= mostWaiting) this.#release()
      yield piece
    }
  }

  #release(): void {
    const waiting = this.#goOn
    this.#goOn = []
    for (const goOn of waiting) goOn()
  }
}

// Reads an uploaded project: the files that Git does not ignore, and the ignored files that the project needs.
import type { Client } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { findComposeFiles, readFiles, type Selection } from '../stacks/editor/readFiles.ts'
import { readUploadedGit } from './readUploadedGit.ts'

const TOO_LARGE_HINT =
  'Add unneeded files to .gitignore. For a larger project, use its Git repository or its path on the host, or run swarmdeck up.'

/** As Base64 or as text. */
const ELF_HEADER = /^(f0VMR|\x7FELF)/

export async function readUpload(client: Pick<Client, 'stacks'>, selection: Selection): Promise<StackSource> {
  const { commit, tracked, isIgnored } = await readUploadedGit(selection)
  const { root, compose } = findComposeFiles(selection.files.map(({ path }) => path))
  const hasIndex = [...tracked.keys()].some((path) => path.startsWith(root))
  const all = selection.files
    .filter(({ path }) => path.startsWith(root))
    .toSorted((a, b) => a.path.split('/').length - b.path.split('/').length)
    .map(({ path, file }) => {
      const names = path.normalize().split('/')
      const isSent = tracked.has(names.join('/')) || !isIgnored(path)
      // The index has a submodule, or a link to a folder, as one entry.
      const isListed = !hasIndex || names.some((_, last) => tracked.has(names.slice(0, last + 1).join('/')))
      return { path: path.slice(root.length), file, isSent, isTracked: isSent && isListed }
    })
  const untracked = all.flatMap(({ path, file, isTracked }) => (isTracked ? [] : { path, size: file.size }))
  const isCommitted = commit !== undefined && (hasIndex || tracked.size === 0)
  const code = isCommitted && { code: { commit, subject: '', isUnverified: true } }
  // A needed file can refer to further files.
  for (const wanted = new Set(compose); ;) {
    const files = await readFiles(
      all.filter(({ path, isSent }) => isSent || wanted.has(path)),
      TOO_LARGE_HINT,
    )
    const source = { files: [...files], compose, env: {}, profiles: [], ...code }
    const { needed, listings } = await client.stacks.listUploadNeeds({ source, untracked })
    // A browser does not report modes, so only the index or a program's header can tell.
    const executables = files.filter(
      ({ path, text }) => tracked.get((root + path).normalize()) ?? ELF_HEADER.test(text),
    )
    for (const listing of Object.values(listings ?? {}))
      for (const { path } of executables) {
        const isTracked = listing.tracked.includes(path)
        if (isTracked || listing.untracked.includes(path)) (listing.modes ??= []).push({ path, isTracked })
      }
    if (needed.length === 0) return { ...source, listings }
    for (const path of needed) wanted.add(path)
  }
}

// Calls the `files` methods for one location.
import type { HandlerContext, Handlers } from '#shared/contract/index.ts'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'

interface ConnectedApp {
  readonly app: { readonly handlers: Handlers }
  readonly connectionId: string
  readonly context: HandlerContext
}

export function filesAt({ app, connectionId, context }: ConnectedApp, location: FileLocation) {
  const { files } = app.handlers
  const ref = { connectionId, location }
  return {
    list: async (path: string) => (await files.list({ ...ref, path }, context)).files.map(({ name }) => name),
    warning: (path: string) => files.warning({ ...ref, path }, context),
    createFolder: (folder: string, name: string) => files.createFolder({ ...ref, folder, name }, context),
    rename: (path: string, name: string) => files.rename({ ...ref, path, name }, context),
    remove: (path: string) => files.remove({ ...ref, path }, context),
    async edit(path: string, text: string) {
      const content = await files.read({ ...ref, path }, context)
      await files.save({ ...ref, path, version: '', ...content, text }, context)
    },
    async upload(folder: string, name: string, bytes: Buffer) {
      const request = { ...ref, folder, files: [{ name, bytes: bytes.length }], replace: true }
      const id = (await files.upload(request, context)).id ?? ''
      await files.uploadPiece({ id, base64: bytes.toString('base64') }, context)
      await files.uploadEnd({ id }, context)
    },
    async download(path: string) {
      const chunks: Buffer[] = []
      for await (const item of files.download({ ...ref, path }, context))
        if (item.kind === 'piece') chunks.push(Buffer.from(item.base64, 'base64'))
      return Buffer.concat(chunks)
    },
  }
}

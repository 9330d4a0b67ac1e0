/** As a service's choice, it lists paths in the container. The choice with only this ID has the project's paths. */
export const DATA_FOLDERS_CHOICE = 'dataFolders'

const DATA_FOLDER =
  /^(?:uploads?|media|mediafiles|storage|data|instance|attachments|avatars|photos|pictures)$/i

/** Returns the path up to its first folder whose name suggests users' files, such as `public/uploads`. */
export function findDataFolder(file: string): string | undefined {
  const folders = file.split('/').slice(0, -1)
  const index = folders.findIndex((name) => DATA_FOLDER.test(name))
  return index < 0 ? undefined : folders.slice(0, index + 1).join('/')
}

/** The choice that gives a path in a service's container a named volume. */
export const keepFolderChoiceId = (service: string, path: string): string =>
  `services.${service}.keep.${path}`

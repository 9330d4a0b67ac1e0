// Guesses from its name whether a path that does not exist is meant to be a file.

const FILE_NAME =
  /^(?:(?:caddy|core|docker|gem|make|proc)file|\.?(?:ht)?passwd|authorized_keys|known_hosts|crontab|kubeconfig|id_(?:rsa|ecdsa|ed25519)|\.(?:env|htaccess|gitconfig|pgpass|profile|s3cfg|\w+(?:rc|_history|ignore)))$/i
const FILE_IN_FOLDER = /\/\.(?:aws|kube|ssh)\/(?:config|credentials)$|^\/run\/secrets\/./
/** Folders are often named after a domain. */
const FOLDER_EXTENSION =
  /^(?:d|git|com|org|net|edu|info|io|app|cloud|xyz|lan|home|au|br|ca|ch|cn|co|de|es|eu|fr|it|jp|me|nl|ru|se|tv|uk|us)$/i

export function looksLikeFile(path: string): boolean {
  const name = path.slice(path.lastIndexOf('/') + 1)
  const extension = /.\.([a-z][a-z\d]*)$/i.exec(name)?.[1]
  if (extension !== undefined) return !FOLDER_EXTENSION.test(extension)
  return FILE_NAME.test(name) || FILE_IN_FOLDER.test(path)
}

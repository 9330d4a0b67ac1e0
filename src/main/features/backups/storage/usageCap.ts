/** Backblaze B2 reports an account's caps as `AccessDenied`, so only its message identifies them. */
export function describeUsageCap(serverMessage: string, destination: string) {
  if (!/cap exceeded/i.test(serverMessage)) return null
  const isStorage = /storage cap exceeded/i.test(serverMessage)
  return {
    isStorage,
    message: `The account of ${destination} has reached its ${isStorage ? 'storage' : 'daily download or transaction'} cap.`,
    hint: `Raise the cap at the storage provider, or ${isStorage ? 'delete old backups' : 'try again tomorrow'}.`,
  }
}

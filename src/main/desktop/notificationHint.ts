/** Tells the user what to do if the system refuses a notification. */
export function getNotificationHint(platform: NodeJS.Platform, isPackaged: boolean): string {
  const channel = 'or add a channel under Automation ▸ Alerts.'
  if (platform !== 'darwin') return `Allow notifications in your system settings, ${channel}`
  // macOS requires a signed bundle, and the Electron.app that npm downloads is not signed.
  return isPackaged
    ? `Allow notifications in System Settings ▸ Notifications ▸ Swarmdeck, ${channel}`
    : `On macOS, only the installed app can show notifications. Install Swarmdeck, ${channel}`
}

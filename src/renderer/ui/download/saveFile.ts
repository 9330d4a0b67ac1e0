// File downloads that work in both the desktop app and the browser.

/** Clicks a temporary link, so the browser prompts for a location or saves to its downloads folder. */
export function saveFile(file: Blob, name: string): void {
  // Chromium adds .txt to the name of a file that has neither a type nor an extension.
  const url = URL.createObjectURL(file.slice(0, file.size, file.type || 'application/octet-stream'))
  const link = document.createElement('a')
  link.href = url
  link.download = name
  link.click()
  // Free the memory once the download has had time to start.
  setTimeout(() => URL.revokeObjectURL(url), 60_000)
}

export function decodeBase64(base64: string): Uint8Array<ArrayBuffer> {
  const text = atob(base64)
  const bytes = new Uint8Array(text.length)
  for (let index = 0; index < text.length; index += 1) bytes[index] = text.charCodeAt(index)
  return bytes
}

/** Uses FileReader, which is many times faster than `btoa`. */
export function encodeBase64(blob: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader()
    reader.addEventListener('load', () => {
      const url = typeof reader.result === 'string' ? reader.result : ''
      resolve(url.slice(url.indexOf(',') + 1))
    })
    reader.addEventListener('error', () => reject(reader.error ?? new Error('The file cannot be read.')))
    reader.readAsDataURL(blob)
  })
}

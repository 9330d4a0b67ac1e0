// Generates passwords. The pages use it too, so that the user can copy a value before it is stored.
const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
export const alphabets = {
  letters,
  hex: '0123456789abcdef',
  // Excludes characters that have a special meaning in shells, connection strings or YAML.
  printable: `${letters}-_.~!*+=,^%`,
}

export function randomText(alphabet: string, length: number): string {
  // Reject the highest values to avoid modulo bias.
  const limit = 256 - (256 % alphabet.length)
  let text = ''
  while (text.length < length)
    for (const byte of crypto.getRandomValues(new Uint8Array(length - text.length)))
      if (byte < limit) text += alphabet.charAt(byte % alphabet.length)
  return text
}

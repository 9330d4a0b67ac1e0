// Detects values whose name or format suggests a secret. They are kept off the screen, out of browser storage
// and out of the database.

const secretNamePattern =
  /(?<!by|com)pass(?!enger|ive|through)|secret|token(?!i[sz])|credential|private|encryption|api_?key|access_?key|auth(?!ors?(?:_|$)|ority)|dsn|pwd|\bkey\b|(?:^|_)(?:key|pw|salt)(?:_|$)/i

/** Matches the last word of a name that suggests a secret, as in `DbPassword=`, `--api-key` or `"client_secret":`. */
const nameSuffixPattern = String.raw`(?:(?<!by|com)pass(?:word|wd|phrase|code)?\d*|pwd|secret|token|credentials?|dsn|authorization|(?:api|access|account|auth|client|encryption|license|master|private|secret|shared|signing)[-_. ]?key(?:[-_]?base)?)`
/** A quoted string, or everything up to the next space or separator. */
const valuePattern = String.raw`(?:"(?:[^"\\]|\\.)+"|"[^"\\]+\\"|'[^']+'|[^\s"',;&}\\]+)`

/**
 * In each pattern, the first capture group is a prefix that stays visible, and the rest of the match is the
 * secret. The patterns also run on whole files, so they must not take quadratic time.
 */
const secretPatterns: readonly RegExp[] = [
  // Credentials in URLs, such as `postgres://user:password@host`. A number after the colon is treated as a port,
  // not a password. A long username without a password is treated as a token.
  /(\b[a-z][a-z0-9+.-]{0,30}:\/\/[^\s/?#@:[\]"']*:)(?!\d+(?:[/?#,\s"']|$))[^\s"']+?(?=@[^\s@"',]*(?:[\s"',]|$))/gi,
  /(\b[a-z][a-z0-9+.-]{0,30}:\/\/)[^\s/?#@:[\]"'$]{20,}(?=@)/gi,
  // `user:password@tcp(db:3306)/shop` (Go), `thin:user/password@//db` (Oracle), `user:password@mail:587`
  /((?:^|[\s"'=])[^\s:@/"'=]+:)[^\s@"']+(?=@(?:tcp|unix)?\()/gi,
  /(\bthin:[^\s:@/]+\/)[^\s@]+(?=@)/gi,
  /^((?!mailto:|sips?:|xmpp:|acct:)[^\s:@/]+:)[^\s/@]+(?=@(?!sha\d+:)[\w.-]+(?::\d+)?(?:[/?]|$))/gi,
  // `Password=…;`, `?password=…`, `"password": "…"`, `--password=…`, `--password …`, `PASSWORD '…'`
  new RegExp(String.raw`(${nameSuffixPattern}\\?["']?\s*[=:]\s*\\?)${valuePattern}`, 'gi'),
  new RegExp(
    String.raw`((?:^|[\s"'])--?[\w-]*${nameSuffixPattern}["']?(?:\s+|,\s*))(?!["']?-)${valuePattern}`,
    'gi',
  ),
  /(\b(?:password|identified by)\s+)'[^']+'/gi,
  /([?&;](?:key|sig|signature|x-amz-signature)=)[^\s"'&;]+/gi,
  // `Authorization: Basic …`, registry credentials in JSON, and htpasswd hashes
  /(\b(?:basic|bearer)\s+)[\w+/.~-]{12,}=*/gi,
  /("auth"\s*:\s*)"[A-Za-z0-9+/=]{8,}"/g,
  /(:)(?:\{SHA\}|\$\$?(?:apr1|2[aby]|5|6|y|argon2\w*)\$)[^\s"',]+/g,
  // Keys and tokens with a well-known prefix
  /(-----BEGIN [A-Z ]{0,30}PRIVATE KEY(?: BLOCK)?-----)[^]*?(?:(?=-----END)|$)/g,
  /()\b(?:gh[opsu]_|github_pat_|glpat-|xox[abprs]-|sk_live_|SWMTKN-|SWMKEY-)[\w-]{10,}/g,
  /()\beyJ[\w-]{10,}\.eyJ[\w.-]+/g,
]

const isFlagValue = (value: string): boolean => /^(?:true|false|yes|no|on|off|null|none)?$/i.test(value)
/** Matches variable references and file paths, which point to a secret but are not secret themselves. */
const referencePattern =
  /^(?:\$\$?(?:[{(].*|[A-Z_][A-Z0-9_]*)|\.{0,2}\/(?:app|certs?|config|data|etc|home|mnt|opt|run|secrets?|srv|tmp|usr|var)\/.*)$/s

/** Masks only the secrets within a text, such as a command line. */
export const maskSecrets = (text: string, mask = '••••••'): string =>
  secretPatterns.reduce(
    (rest, pattern) =>
      rest.replace(pattern, (match, prefix: string) => {
        const secret = match.slice(prefix.length).replace(/^(["'])(.*)\1$/s, '$2')
        return isFlagValue(secret) || referencePattern.test(secret) ? match : `${prefix}${mask}`
      }),
    text,
  )

/** Omit `value` if only the variable name is known. */
export const mayBeSecret = (name: string, value?: string): boolean =>
  (secretNamePattern.test(name) && !/_FILE$/i.test(name) && (value === undefined || !isFlagValue(value))) ||
  (value !== undefined && containsSecret(value))

function containsSecret(value: string): boolean {
  if (maskSecrets(value, '') !== value) return true
  // The secret may be encoded in base64, as is common for `user:password`, keys and cloud credential files.
  if (value.length % 4 !== 0 || !/^[A-Za-z0-9+/]{8,}={0,2}$/.test(value)) return false
  const decoded = atob(value)
  return /^[\x21-\x7e]+:[\x21-\x7e]+$/.test(decoded) || maskSecrets(decoded, '') !== decoded
}

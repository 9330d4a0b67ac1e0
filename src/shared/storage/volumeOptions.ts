// Masks passwords in volume driver options, such as the password in a CIFS mount's options.
type Options = Readonly<Record<string, string>>

// The known mount options: the generic options, and the options of the kernel's CIFS client
// (smb3_fs_parameters in fs/smb/client/fs_context.c).
const FLAGS = `ac acl atime auto autotune async bind blocksend brl case cifsacl compress defaults delete dev dfs diratime dirsync domainauto
  dynperm exec fail forcegid forcemand forcemandatorylock forceuid fsc guest handlecache hard idsfromsid ignore_signature ignorecase intr
  lease linux locallease mand mapchars mapposix mfsymlinks modefromsid modesid multichannel multiuser nativesocket _netdev perm
  persistenthandles posix posixpaths rdma relatime resilienthandles ro rootfs rw rwpidforward seal serverino setuidfromacl setuids sfu
  sharesock sign signloosely sloppy soft sparse strictatime strictsync suid sync tcpnodelay unix user_xattr witness`
const KEYS = `acdirmax acregmax actimeo addr backupgid backupuid bsize cache closetimeo context cred credentials cruid dir_mode dirmode dom
  domain echo_interval esize file_mode gid handletimeout iocharset ip max_cached_dirs max_channels max_credits min_enc_offload netbiosname
  port prefixpath rasize reparse retrans rsize sec servern snapshot source srcaddr symlink uid unc user username ver vers workgroup wsize`
const anyOf = (names: string): string => `(?:${names.split(/\s+/).join('|')})`
const PASSWORD_KEY = String.raw`\bpass(?:word|wd)?\d*=`
const KNOWN_OPTION = `(?:(?:no)?${anyOf(FLAGS)}|(?:${anyOf(KEYS)}=|${PASSWORD_KEY})[^,]*)`

/**
 * Matches a password in comma-separated mount options. A password can contain commas, so the match does not
 * stop at the first comma. It stops when the rest of the text consists only of known mount options.
 * @param end a pattern for the end of the options
 */
const passwordPattern = (end: string, flags: string): RegExp =>
  new RegExp(`(${PASSWORD_KEY})(?:[^,]|,,|,(?!,))*?(?=(?:,${KNOWN_OPTION})*${end})`, flags)
const passwordInOptions = passwordPattern('$', 'gi')
/** Matches a password in a Docker mount error, which ends with `<options>: <cause>`. */
const passwordInMessage = passwordPattern(String.raw`(?:: [^:,\n]*)?$`, 'gim')
const isPassword = (key: string): boolean => /pass/i.test(key)

/** The kernel reads a doubled comma in a password as one comma. */
export const escapePassword = (password: string): string => password.replaceAll(',', ',,')

/** @param password the password before its commas are escaped */
export const passwordOption = (password: string): string => `password=${escapePassword(password)}`

/** Detects an unescaped comma in the password. The kernel would treat that comma as the end of the password. */
export const hasUnescapedPasswordComma = (o: string): boolean =>
  (o.match(passwordInOptions) ?? []).some((password) => password.replaceAll(',,', '').includes(','))

/** Masks the passwords in a Docker error message. */
export const maskMountError = (text: string): string => text.replace(passwordInMessage, '$1…')

/** Masks `password=` and `pass=` within one option's value. */
export const maskOptionValue = (value: string, mask = '…'): string =>
  value.replace(passwordInOptions, (match, name: string) => {
    // A password can contain commas, so unknown options after it may be part of it and are masked too. The
    // placeholder `…` and variables such as `${NAME}` have a clear end, so the options after them stay
    // visible.
    const rest = /^(?:…|\$+\{\w+\})(,[^,].*)$/s.exec(match.slice(name.length))?.[1] ?? ''
    return `${name}${mask}${maskOptionValue(rest, mask)}`
  })

/**
 * Masks passwords inside option values, such as the value of the `o` option. If an option's name contains
 * "pass", masks its whole value.
 */
export const maskOptions = (options: Options, mask = '…'): Record<string, string> =>
  Object.fromEntries(
    Object.entries(options).map(([key, value]) => [
      key,
      isPassword(key) ? mask : maskOptionValue(value, mask),
    ]),
  )

/** The values that `maskOptions` hides, sorted by option name so that they can be compared. */
export const extractPasswords = (options: Options): string[] =>
  Object.entries(options)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([key, value]) => (isPassword(key) ? [value] : (value.match(passwordInOptions) ?? [])))

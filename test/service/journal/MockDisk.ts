/** Disk faults for a real process. This needs Linux and a C compiler, so no quick test may use it. */
import { execFileSync } from "node:child_process"
import { root } from "../../process/Executable.ts"

/**
 * Returns the environment of a process on the mock disk. A fault lasts as long as its file exists in `folder`:
 *
 * - `hang-CALL-FILE`, such as `hang-write-journal`, blocks the call. The file gets a size of 1 once a call is blocked.
 * - `slow-CALL-FILE`, such as `slow-fdatasync-journal.new`, delays each call by 2 s.
 */
export const mockDisk = (folder: string) => {
  execFileSync("cc", ["-shared", "-fPIC", "-o", `${folder}/disk.so`, `${root}test/service/journal/MockDisk.c`])
  return { LD_PRELOAD: `${folder}/disk.so`, MOCK_DISK: folder }
}

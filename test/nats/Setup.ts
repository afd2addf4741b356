/** The nodes of these tests run the executable and the library in `dist`, so both must be current. */
import * as Build from "../process/Build.ts"
import { root } from "../process/Executable.ts"

export const setup = () => {
  Build.assertCurrent(root, Build.executable)
  Build.assertCurrent(root, Build.library)
}

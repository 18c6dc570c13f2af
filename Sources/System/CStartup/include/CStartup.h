// Prepares a program before any other code of it runs. Linking the target is enough: there is nothing to call.
//
// - Standard streams that are closed lead to /dev/null. Otherwise the next file or timer gets their number, and output
//   goes there.
// - `CommandLine` of Swift gets the arguments of `main`. Otherwise Swift searches for them next to `environ`, and finds
//   none if a preloaded library has changed the environment.
// - A heap keeps 8 MiB of freed memory. Otherwise each chunk of a transfer gets new pages from the kernel.
// - The system's log gets no notices from Dispatch.
// - The program runs with glibc 2.34, also if it was linked with a newer one.
// - The program has no data of ICU.
#pragma once

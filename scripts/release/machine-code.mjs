// The functions that portable.mjs adds to prebuilt code, as listings of GNU as: each instruction's encoding, then its source.
//
// `__atomic_compare_exchange(size, object, expected, desired, …)` is sequentially consistent. V8 calls it only for the
// 8-byte heads of its free lists, and any other size traps. `stat64` and `fstat64` are plain system calls, because glibc
// and the kernel have the same `struct stat` on both architectures.

const encodings = (listing) => Buffer.from(listing.match(/(?<=^ +)[0-9a-f]+/gm).join(''), 'hex');
const x64 = encodings;
const arm64 = (listing) => encodings(listing).swap32();

const X64_COMPARE_EXCHANGE = x64(`
  4883ff08          cmp   rdi, 8
  7512              jne   trap
  488b02            mov   rax, [rdx]
  488b09            mov   rcx, [rcx]
  f0480fb10e        lock cmpxchg [rsi], rcx
  488902            mov   [rdx], rax
  0f94c0            sete  al
  c3                ret
  0f0b        trap: ud2`);

const X64_STAT = x64(`
  b804000000        mov   eax, 4`);

const X64_FSTAT = x64(`
  b805000000        mov   eax, 5`);

const X64_SYSTEM_CALL = x64(`
  0f05              syscall
  f7d8              neg   eax
  7413              jz    done
  50                push  rax
  488d050c000000    lea   rax, [rip + distance]
  480300            add   rax, [rax]
  ff10              call  [rax]
  59                pop   rcx
  8908              mov   [rax], ecx
  83c8ff            or    eax, -1
  c3          done: ret`);

const ARM64_COMPARE_EXCHANGE = arm64(`
  f100201f          cmp   x0, #8
  54000161          b.ne  trap
  f9400044          ldr   x4, [x2]
  f9400063          ldr   x3, [x3]
  c85ffc25   retry: ldaxr x5, [x1]
  eb0400bf          cmp   x5, x4
  54000061          b.ne  done
  c806fc23          stlxr w6, x3, [x1]
  35ffff86          cbnz  w6, retry
  f9000045    done: str   x5, [x2]
  1a9f17e0          cset  w0, eq
  d65f03c0          ret
  d4200000    trap: brk   #0`);

/** newfstatat(AT_FDCWD, path, result, 0) */
const ARM64_STAT = arm64(`
  aa0103e2          mov   x2, x1
  aa0003e1          mov   x1, x0
  92800c60          mov   x0, #-100
  d2800003          mov   x3, #0
  d28009e8          mov   x8, #79`);

const ARM64_FSTAT = arm64(`
  d2800a08          mov   x8, #80`);

const ARM64_SYSTEM_CALL = arm64(`
  d4000001          svc   #0
  6b0003e0          negs  w0, w0
  54000140          b.eq  done
  a9bf7be0          stp   x0, x30, [sp, #-16]!
  10000130          adr   x16, distance
  f9400211          ldr   x17, [x16]
  8b110210          add   x16, x16, x17
  f9400211          ldr   x17, [x16]
  d63f0220          blr   x17
  a8c17be1          ldp   x1, x30, [sp], #16
  b9000001          str   w1, [x0]
  12800000          mov   w0, #-1
  d65f03c0    done: ret`);

/** Appends `distance`, the word through which a failed call finds `__errno_location`. */
const systemCall = (setUp, call) => (address, elf) => {
  const distance = Buffer.alloc(8);
  distance.writeBigInt64LE(BigInt(elf.slotOf('__errno_location') - (address + setUp.length + call.length)));
  return Buffer.concat([setUp, call, distance]);
};

/** Each takes the function's address and its `Elf`, and returns its code. */
export const FUNCTIONS = {
  x64: {
    __atomic_compare_exchange: () => X64_COMPARE_EXCHANGE,
    stat64: systemCall(X64_STAT, X64_SYSTEM_CALL),
    fstat64: systemCall(X64_FSTAT, X64_SYSTEM_CALL),
  },
  arm64: {
    __atomic_compare_exchange: () => ARM64_COMPARE_EXCHANGE,
    stat64: systemCall(ARM64_STAT, ARM64_SYSTEM_CALL),
    fstat64: systemCall(ARM64_FSTAT, ARM64_SYSTEM_CALL),
  },
};

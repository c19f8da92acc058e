// The two machines that the kernels are compiled for: a GPU, by clang as CUDA without any header of
// an SDK, and the host, by any C++17 compiler, where a loop stands for the threads of a block.
//
// A kernel is a sequence of phases. Within a phase, EACH_THREAD(t) { ... }, threads do not see what
// the others write; BARRIER ends it. Nothing but shared memory lives from one phase to the next.
//
// A block consists of teams of threads. The teams of a KERNEL have a unit each: that they run side
// by side lets one find in the cache what another one read. Those of a TEAM_KERNEL share a unit.
#pragma once

typedef unsigned int u32;
typedef unsigned long long u64;
typedef unsigned __int128 u128;

// threads is the largest number of threads of a team, teams_max that of teams.
constexpr u32 threads = 128, teams_max = 8;

#if defined(__CUDA__)

#define DEVICE static inline __attribute__((device, always_inline))
#define MEMBER __attribute__((device, always_inline))
#define SHARED static __attribute__((shared))
#define TILES(name, most) extern __attribute__((shared)) u64 name[]
#define UNROLL _Pragma("unroll")
#define KEEP_LOOP _Pragma("unroll 1")
#define EACH_THREAD(t) if (const u32 t = __nvvm_read_ptx_sreg_tid_x(); true)
#define EACH_TEAM(g) if (const u32 g = __nvvm_read_ptx_sreg_tid_y(); true)
#define BARRIER __syncthreads()
// KERNEL begins a kernel whose blocks have at most that many threads: block counts the blocks of a
// unit, and units has one entry for each team of each row of the grid. On the host, whoever calls a
// kernel says which run and block of a column it is for.
#define KERNEL(name, most)                                                                      \
    DEVICE void name##_block(const Run &run, const Unit &unit, u32 block, u32 team);            \
    extern "C" __attribute__((global, launch_bounds(most))) void name(                          \
        const Run run, const Unit *const units) {                                               \
        const u32 team = __nvvm_read_ptx_sreg_tid_y();                                          \
        const u32 row = __nvvm_read_ptx_sreg_ctaid_y() * __nvvm_read_ptx_sreg_ntid_y() + team;  \
        const u32 column = __nvvm_read_ptx_sreg_ctaid_x();                                      \
        name##_block(run_of(run, column), units[row], block_of(run, column), team);             \
    }                                                                                           \
    DEVICE void name##_block(const Run &run, const Unit &unit, const u32 block, const u32 team)
#define TEAM_KERNEL(name, most)                                                                 \
    DEVICE void name##_block(const Run &run, const Unit &unit, u32 block, u32 teams);           \
    extern "C" __attribute__((global, launch_bounds(most))) void name(                          \
        const Run run, const Unit *const units) {                                               \
        const u32 row = __nvvm_read_ptx_sreg_ctaid_y(), teams = __nvvm_read_ptx_sreg_ntid_y();  \
        const u32 column = __nvvm_read_ptx_sreg_ctaid_x();                                      \
        name##_block(run_of(run, column), units[row], block_of(run, column), teams);            \
    }                                                                                           \
    DEVICE void name##_block(const Run &run, const Unit &unit, const u32 block, const u32 teams)

DEVICE u32 reversed(u32 x) { return __builtin_bitreverse32(x); }
DEVICE double fused(double a, double b, double c) { return __nvvm_fma_rn_d(a, b, c); }

// Pair is what a constant table is read in: 16 bytes that no kernel writes to.
typedef u64 Pair __attribute__((ext_vector_type(2)));
DEVICE Pair constant_pair(const void *from) {
    return __nvvm_ldg_ull2(static_cast<const Pair *>(from));
}
DEVICE u64 constant_word(const u64 *from) { return __nvvm_ldg_ull(from); }
// soon lets memory be on its way into the cache of the device.
DEVICE void soon(const u64 *from) { asm volatile("prefetch.L2 [%0];" ::"l"(from)); }

#else

#define DEVICE static inline
#define MEMBER
#define SHARED
#define TILES(name, most) static thread_local u64 name[most]
#define UNROLL
#define KEEP_LOOP
// The order of threads must not matter. Whoever runs kernels changes it: 0 is forwards, threads - 1
// backwards.
static thread_local u32 order;
#define EACH_THREAD(t) \
    for (u32 n_##t = 0, by_##t = order, t = by_##t; n_##t < threads; t = ++n_##t ^ by_##t)
#define EACH_TEAM(g) \
    for (u32 n_##g = 0, g = order ? teams - 1 : 0; n_##g < teams; n_##g++, g += order ? -1 : 1)
#define BARRIER
#define KERNEL(name, most)                                                                      \
    static void name##_block(const Run &run, const Unit &unit, u32 block, u32 team);            \
    extern "C" void name(void **arguments, u32 block, u32 row, u32 teams) {                     \
        const Unit *units = *static_cast<const Unit **>(arguments[1]);                          \
        const Run &run = *static_cast<const Run *>(arguments[0]);                               \
        EACH_TEAM(g) name##_block(run, units[row * teams + g], block, g);                       \
    }                                                                                           \
    static void name##_block(const Run &run, const Unit &unit, const u32 block, const u32 team)
#define TEAM_KERNEL(name, most)                                                                 \
    static void name##_block(const Run &run, const Unit &unit, u32 block, u32 teams);           \
    extern "C" void name(void **arguments, u32 block, u32 row, u32 teams) {                     \
        const Unit *units = *static_cast<const Unit **>(arguments[1]);                          \
        name##_block(*static_cast<const Run *>(arguments[0]), units[row], block, teams);        \
    }                                                                                           \
    static void name##_block(const Run &run, const Unit &unit, const u32 block, const u32 teams)

DEVICE u32 reversed(u32 x) {
    u32 r = 0;
    for (int i = 0; i < 32; i++) r |= (x >> i & 1) << (31 - i);
    return r;
}
DEVICE double fused(double a, double b, double c) { return __builtin_fma(a, b, c); }

struct Pair {
    u64 x, y;
};
DEVICE Pair constant_pair(const void *from) { return *static_cast<const Pair *>(from); }
DEVICE u64 constant_word(const u64 *from) { return *from; }
DEVICE void soon(const u64 *) {}

#endif

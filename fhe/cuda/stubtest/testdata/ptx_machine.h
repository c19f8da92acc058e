// An interpreter for parsed PTX that checks every memory access. It reports data races, reads of
// uninitialized memory, out-of-bounds and misaligned accesses, and divergent barriers. It does not
// model warps, streams or time.
//
// Blocks run one after another in random order, and so do the threads of a block between two
// barriers. The work of one thread between two barriers is a turn, and turns are numbered. Each
// 8-byte word records the turn that last wrote it and one turn that read it. An earlier turn of the
// same launch is concurrent with the current one unless it belongs to the same block and a barrier
// lies between them. Two accesses in concurrent turns race if one is a write, so the detection does
// not depend on the order in which the turns happened to run.
#pragma once

#include <algorithm>
#include <cmath>
#include <numeric>
#include <random>
#include <set>

#include "ptx_parse.h"

namespace ptx {

// shared_window is the generic address of shared memory.
constexpr u64 shared_window = u64(0xFF) << 56;

inline double to_float(u64 w) { double f; return memcpy(&f, &w, 8), f; }
inline u64 to_bits(double f) { u64 w; return memcpy(&w, &f, 8), w; }
inline u64 set_carry(u128 sum, u64 &carry) { return carry = u64(sum >> 64) & 1, u64(sum); }
inline u32 reverse_bits(u32 w) {
    w = (w >> 1 & 0x55555555) | (w & 0x55555555) << 1;
    w = (w >> 2 & 0x33333333) | (w & 0x33333333) << 2;
    return __builtin_bswap32((w >> 4 & 0x0F0F0F0F) | (w & 0x0F0F0F0F) << 4);
}

// Grid is the shape of a launch: blocks, threads per block, and dynamic shared memory.
struct Grid {
    u32 columns, rows, x, y, shared_bytes;
};

// Machine executes kernels on host memory. It is not safe for concurrent use.
class Machine {
public:
    // reached holds the lines of the barriers and returns that a block has reached.
    std::set<u32> reached;

    void allocated(void *start, size_t bytes) {
        memory[u64(start)] = {u64(start), bytes, std::vector<Word>((bytes + 7) / 8)};
    }

    void freed(void *start) {
        memory.erase(u64(start));
        recent.assign(recent.size(), &unmapped);
    }

    // copied records that the host has written a range within an allocation.
    void copied(void *to, size_t bytes) {
        Allocation *in = find(u64(to));
        std::fill_n(&in->words[(u64(to) - in->start) / 8], (bytes + 7) / 8, Word{host, never});
    }

    // launch runs a kernel. It throws std::runtime_error at the first fault.
    void launch(const Kernel &k, const char *arguments, const Grid &g) {
        const u32 threads = g.x * g.y, size = k.registers.size();
        if (threads > k.max_threads) throw std::runtime_error(k.name + ": too many threads");
        kernel = &k, parameters = arguments, launch_start = turn + 1;
        shared.assign(k.shared_bytes + g.shared_bytes, char(0xA5));
        registers.resize(std::max(registers.size(), size_t(threads) * size));
        for (u32 t = 0; t < threads; t++) {
            u64 *r = &registers[size_t(t) * size];
            std::copy(k.registers.begin(), k.registers.end(), r);
            r[tid_x] = t % g.x, r[tid_y] = t / g.x, r[ntid_y] = g.y;
        }
        for (const u32 block : permutation(g.columns * g.rows)) {
            block_start = turn + 1;
            shared_words.assign((shared.size() + 7) / 8, Word{});
            for (u32 pc = 0; pc == 0 || k.code[pc - 1].op != Op::ret;) {
                phase_start = turn + 1;
                u32 end = 0;
                for (const u32 t : permutation(threads)) {
                    u64 *r = &registers[size_t(t) * size];
                    r[ctaid_x] = block % g.columns, r[ctaid_y] = block / g.columns, turn++;
                    const u32 stop = run(r, pc);
                    if (end != 0 && stop != end) fault(k.code[stop - 1], "divergent barrier");
                    end = stop;
                }
                pc = end;
                reached.insert(k.code[pc - 1].line);
            }
        }
    }

private:
    // The turns that precede all threads.
    enum : u32 { never, host };

    struct Word {
        u32 written, read;
    };

    struct Allocation {
        u64 start, bytes;
        std::vector<Word> words;
    };

    std::map<u64, Allocation> memory;
    Allocation unmapped = {};
    // recent caches the results of find.
    std::vector<Allocation *> recent = std::vector<Allocation *>(64, &unmapped);
    std::vector<u64> registers;
    std::vector<char> shared;
    std::vector<Word> shared_words;
    const Kernel *kernel;
    const char *parameters;
    u32 turn = host, launch_start, block_start, phase_start;
    std::mt19937 random;

    std::vector<u32> permutation(u32 count) {
        std::vector<u32> order(count);
        std::iota(order.begin(), order.end(), 0);
        std::shuffle(order.begin(), order.end(), random);
        return order;
    }

    [[noreturn]] void fault(const Instruction &i, const char *reason) {
        throw std::runtime_error(kernel->name + ", line " + std::to_string(i.line) + ": " + reason);
    }

    // find returns the last allocation that starts at or before an address.
    Allocation *find(u64 address) {
        Allocation *&last = recent[address >> 16 & 63];
        if (address - last->start < last->bytes) return last;
        const auto next = memory.upper_bound(address);
        return last = next == memory.begin() ? &unmapped : &std::prev(next)->second;
    }

    bool concurrent(u32 other) const {
        return other >= launch_start && other != turn && (other < block_start || other >= phase_start);
    }

    // access checks and records a load or a store, and returns its host address.
    char *access(const Instruction &i, u64 address) {
        const u32 bytes = i.size * i.count;
        if (address & (bytes - 1)) fault(i, "misaligned access");
        if (i.space == Space::param) return const_cast<char *>(parameters) + address;
        const bool windowed = i.space == Space::generic && address >= shared_window;
        char *place = reinterpret_cast<char *>(address);
        Word *word;
        if (i.space == Space::shared || windowed) {
            if (windowed) address -= shared_window;
            if (address >= shared.size()) fault(i, "out-of-bounds access to shared memory");
            place = &shared[address], word = &shared_words[address / 8];
        } else {
            Allocation *in = find(address);
            const u64 offset = address - in->start;
            if (offset >= in->bytes || bytes > in->bytes - offset) fault(i, "out-of-bounds access");
            word = &in->words[offset / 8];
        }
        for (const Word *end = word + (bytes + 7) / 8; word != end; word++) {
            if (concurrent(word->written)) fault(i, "race with a write");
            if (i.op == Op::store) {
                if (concurrent(word->read)) fault(i, "race with a read");
                word->written = turn;
                continue;
            }
            if (word->written == never) fault(i, "read of uninitialized memory");
            if (i.space == Space::read_only && word->written >= launch_start) {
                fault(i, "read-only memory was written");
            }
            // A concurrent reader stays recorded, so that a write in this turn races with it.
            if (!concurrent(word->read)) word->read = turn;
        }
        return place;
    }

    static u64 load(const char *from, u32 size) {
        u64 w = 0;
        return size == 8 ? memcpy(&w, from, 8) : memcpy(&w, from, size), w;
    }

    // run executes one turn from pc, and returns the index after the barrier or return that ends it.
    u32 run(u64 *r, u32 pc) {
        const Instruction *const code = kernel->code.data();
        u64 carry = 0;
        for (const Instruction *next = code + pc;;) {
            const Instruction &i = *next++;
            switch (i.op) {
#define PTX_CASE(name, spellings, result)                               \
    case Op::name: {                                                    \
        const u64 a = r[i.a], b = r[i.b], c = r[i.c];                   \
        const double x = to_float(a), y = to_float(b), z = to_float(c); \
        r[i.d] = (result);                                              \
        break;                                                          \
    }
                PTX_ARITHMETIC(PTX_CASE)
            case Op::load: {
                const char *place = access(i, r[i.a] + r[i.b]);
                r[i.d] = load(place, i.size);
                if (i.count == 2) r[i.c] = load(place + i.size, i.size);
                break;
            }
            case Op::store: memcpy(access(i, r[i.a] + r[i.b]), &r[i.d], i.size); break;
            case Op::branch:
                if (r[i.a] != i.c) next = code + i.b;
                break;
            case Op::prefetch: break;
            case Op::barrier:
            case Op::ret: return next - code;
            }
        }
    }
};

} // namespace ptx

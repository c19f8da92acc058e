// A libcuda without a GPU: the functions that package driver calls, over memory of the host, and the
// kernels compiled for it. Launches run at once, in the thread that makes them. It is as strict as
// the real one where a mistake would go unnoticed otherwise.
//
// CERBERUS_STUB_FAULT, or stubFault() within the process, names what goes wrong after a number of
// launches: "memory", "lost", "hang", or "wrong", which flips a bit of a result. Its form is
// "lost:100". CERBERUS_STUB_MEMORY is the memory of the device in bytes, CERBERUS_STUB_DEVICES the
// number of devices.
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <mutex>
#include <string>
#include <unistd.h>
#include <vector>

#include "../../driver/kernels/kernels.cu"

typedef void (*Kernel)(void **, u32, u32, u32);

struct Launch {
    Kernel kernel;
    u32 blocks, rows, teams;
    Run run;
    const Unit *units;
};

struct Stream {
    bool capturing = false;
    std::vector<Launch> captured;
};

enum Result { success = 0, invalid = 1, out_of_memory = 2, no_binary = 209, not_found = 500, failed = 719 };

static std::mutex lock;
static std::map<char *, size_t> memory;
static std::map<void *, unsigned> shared_most;
static size_t used = 0, limit = size_t(4) << 30;
static std::string fault;
static std::atomic<long> launches_left{-1};
static std::atomic<bool> lost{false};
static thread_local void *current = nullptr;
static int context;

extern "C" void stubFault(const char *text) {
    std::lock_guard<std::mutex> hold(lock);
    const std::string s = text;
    const size_t colon = s.find(':');
    fault = s.substr(0, colon);
    launches_left = fault.empty() ? -1 : colon == std::string::npos ? 0 : atol(s.c_str() + colon + 1);
    lost = false;
}

// due reports whether the fault of that name has come.
static bool due(const char *name) { return fault == name && launches_left == 0; }

static int check() {
    if (lost || due("lost")) {
        lost = true;
        return failed;
    }
    return current == &context ? success : 201; // no context is current
}

static void execute(const Launch &l) {
    if (launches_left > 0) launches_left--;
    Run run;
    void *arguments[2] = {&run, const_cast<Unit **>(&l.units)};
    // Nobody may rely on the order of blocks and threads.
    order ^= threads - 1;
    const u32 count = l.rows * l.blocks;
    for (u32 i = 0; i < count; i++) {
        const u32 at = order ? count - 1 - i : i;
        run = run_of(l.run, at % l.blocks);
        l.kernel(arguments, block_of(l.run, at % l.blocks), at / l.blocks, l.teams);
    }
}

extern "C" {

int cuInit(unsigned flags) {
    if (const char *text = getenv("CERBERUS_STUB_FAULT")) stubFault(text);
    if (const char *text = getenv("CERBERUS_STUB_MEMORY")) limit = strtoull(text, nullptr, 10);
    return flags == 0 ? success : invalid;
}

int cuDriverGetVersion(int *version) { return *version = 12000, success; }
int cuDeviceGetCount(int *count) {
    const char *text = getenv("CERBERUS_STUB_DEVICES");
    return *count = text ? atoi(text) : 1, success;
}

int cuDeviceGet(int *device, int) { return *device = 7, success; }

int cuDeviceGetName(char *name, int size, int device) {
    strncpy(name, "stub", size);
    return device == 7 ? success : 101;
}

int cuDeviceGetAttribute(int *value, int attribute, int device) {
    *value = attribute == 75 ? 9 : 0;
    return device == 7 ? success : 101;
}

int cuDevicePrimaryCtxRetain(void **out, int device) { return *out = &context, device == 7 ? success : 101; }
int cuDevicePrimaryCtxRelease_v2(int) { return success; }
int cuCtxSetCurrent(void *to) { return current = to, lost ? failed : success; }

int cuModuleLoadDataEx(void **module, const void *image, unsigned count, int *options, void **values) {
    const char *text = static_cast<const char *>(image);
    // CU_JIT_ERROR_LOG_BUFFER and CU_JIT_ERROR_LOG_BUFFER_SIZE_BYTES.
    if (count != 2 || options[0] != 5 || options[1] != 6) return invalid;
    if (!strstr(text, ".version") || !strstr(text, ".target sm_80")) {
        snprintf(static_cast<char *>(values[0]), size_t(values[1]), "ptxas fatal: missing directive\n");
        return no_binary;
    }
    *module = const_cast<char *>(text);
    return check();
}

int cuModuleGetFunction(void **function, void *, const char *name) {
    static const std::map<std::string, Kernel> kernels = {
        {"forward_first_words", forward_first_words}, {"forward_second_words", forward_second_words},
        {"inverse_first_words", inverse_first_words}, {"inverse_second_words", inverse_second_words},
        {"forward_first_floats", forward_first_floats}, {"forward_second_floats", forward_second_floats},
        {"inverse_first_floats", inverse_first_floats}, {"inverse_second_floats", inverse_second_floats},
        {"pointwise", pointwise}, {"tensor", tensor}, {"gadget_words", gadget_words},
        {"gadget_floats", gadget_floats},
        {"points", points}, {"gather", gather},
        {"dots", dots},
    };
    const auto found = kernels.find(name);
    if (found == kernels.end()) return not_found;
    *function = reinterpret_cast<void *>(found->second);
    return check();
}

// Without this a launch may have 48 KiB of shared memory; no GPU that the kernels run on gives less
// than 99 KiB.
int cuFuncSetAttribute(void *function, int attribute, int value) {
    if (attribute != 8 || value > 99 << 10) return invalid;
    std::lock_guard<std::mutex> hold(lock);
    shared_most[function] = value;
    return check();
}

int cuMemGetInfo_v2(size_t *free_bytes, size_t *total) {
    std::lock_guard<std::mutex> hold(lock);
    *free_bytes = limit - used, *total = limit;
    return check();
}

int cuMemAlloc_v2(char **address, size_t bytes) {
    if (const int r = check()) return r;
    std::lock_guard<std::mutex> hold(lock);
    if (bytes == 0) return invalid;
    if (due("memory") || bytes > limit - used) return out_of_memory;
    *address = static_cast<char *>(malloc(bytes));
    memset(*address, 0xA5, bytes < 4096 ? bytes : 4096);
    memory[*address] = bytes, used += bytes;
    return success;
}

int cuMemFree_v2(char *address) {
    std::lock_guard<std::mutex> hold(lock);
    const auto found = memory.find(address);
    if (found == memory.end()) return invalid;
    used -= found->second;
    memory.erase(found);
    free(address);
    return success;
}

int cuMemHostAlloc(void **address, size_t bytes, unsigned) { return *address = malloc(bytes), check(); }
int cuMemFreeHost(void *address) { return free(address), success; }

// inside reports whether bytes from an address on are memory of the device.
static bool inside(const char *address, size_t bytes) {
    std::lock_guard<std::mutex> hold(lock);
    auto next = memory.upper_bound(const_cast<char *>(address));
    if (next == memory.begin()) return false;
    --next;
    return address + bytes <= next->first + next->second;
}

int cuMemcpyHtoDAsync_v2(char *to, const void *from, size_t bytes, Stream *s) {
    if (s && s->capturing) return 900;
    if (!inside(to, bytes)) return invalid;
    memcpy(to, from, bytes);
    return check();
}

int cuMemcpyDtoHAsync_v2(char *to, const char *from, size_t bytes, Stream *s) {
    if (s && s->capturing) return 900;
    if (!inside(from, bytes)) return invalid;
    memcpy(to, from, bytes);
    if (due("wrong")) to[0] ^= 1;
    return check();
}

int cuStreamCreate(Stream **s, unsigned) { return *s = new Stream, check(); }
int cuStreamDestroy_v2(Stream *s) { return delete s, success; }

int cuStreamSynchronize(Stream *) {
    while (due("hang")) pause();
    return check();
}

int cuStreamBeginCapture_v2(Stream *s, int) {
    if (s->capturing) return invalid;
    s->capturing = true, s->captured.clear();
    return check();
}

int cuStreamEndCapture(Stream *s, std::vector<Launch> **graph) {
    if (!s->capturing) return invalid;
    s->capturing = false;
    *graph = new std::vector<Launch>(s->captured);
    return check();
}

int cuGraphInstantiateWithFlags(std::vector<Launch> **out, const std::vector<Launch> *graph, u64) {
    return *out = new std::vector<Launch>(*graph), check();
}

int cuGraphLaunch(const std::vector<Launch> *graph, Stream *s) {
    if (s->capturing) return invalid;
    for (const Launch &l : *graph) execute(l);
    return check();
}

int cuGraphExecDestroy(std::vector<Launch> *graph) { return delete graph, success; }
int cuGraphDestroy(std::vector<Launch> *graph) { return delete graph, success; }

int cuLaunchKernel(void *function, unsigned x, unsigned y, unsigned z, unsigned bx, unsigned by,
                   unsigned bz, unsigned shared, Stream *s, void **arguments, void **extra) {
    if (x == 0 || y == 0 || y > 65535 || z != 1 || bx > threads || by == 0 || bx * by > 512 || bz != 1 ||
        extra != nullptr) {
        return invalid;
    }
    {
        std::lock_guard<std::mutex> hold(lock);
        const auto most = shared_most.find(function);
        if (shared > (most == shared_most.end() ? 48u << 10 : most->second)) return invalid;
    }
    const Launch l = {reinterpret_cast<Kernel>(function), x, y, by, *static_cast<Run *>(arguments[0]),
                      *static_cast<const Unit **>(arguments[1])};
    if (const int r = check()) return r;
    if (s->capturing) {
        s->captured.push_back(l);
    } else {
        execute(l);
    }
    return success;
}

int cuGetErrorName(int error, const char **name) {
    *name = error == failed ? "CUDA_ERROR_LAUNCH_FAILED" : "CUDA_ERROR_OF_THE_STUB";
    return success;
}
}

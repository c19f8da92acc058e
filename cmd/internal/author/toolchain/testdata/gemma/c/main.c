// The Brain of ../main.go in C.
#include "brain.h"

enum {
    layers = 2,
    width = 32,
    hidden = 48,
    head_size = 16,
    queries = 4 * head_size,
    keys = 2 * head_size,
    vocabulary = 259,
    text_bytes = 1024,
};

enum { bos = 256, start_of_turn, end_of_turn };

static int32_t tokenise(int32_t *tokens, int32_t count, const char *text, int32_t length) {
    for (int32_t i = 0; i < length; i++) {
        tokens[count++] = (unsigned char)text[i];
    }
    return count;
}

void brain_encode(void) {
    const brain_message m = brain_read_message();
    char text[text_bytes + 1];
    int32_t tokens[text_bytes + 16], count = 0;
    if (m.first) {
        tokens[count++] = bos;
    }
    if (m.role != BRAIN_ROLE_CLOSE) {
        const bool user = m.role == BRAIN_ROLE_SYSTEM || m.role == BRAIN_ROLE_USER;
        const char *speaker = user ? "user\n" : "model\n";
        tokens[count++] = start_of_turn;
        count = tokenise(tokens, count, speaker, brain_length(speaker));
    }
    const int32_t before = count, length = brain_request_text("text", text, sizeof text);
    count = tokenise(tokens, count, text, length < text_bytes ? length : text_bytes);
    const int32_t end = count;
    if (m.role != BRAIN_ROLE_OPEN) {
        tokens[count++] = end_of_turn;
        tokens[count++] = '\n';
    }
    brain_put_message(m, tokens, count, before, count - end);
}

static brain_vector linear(const char *name, brain_vector x, int32_t rows, int32_t cols) {
    return brain_matvec(brain_model(name, 0, rows * cols), x, rows, cols);
}

static brain_vector norm(const char *name, brain_vector x) {
    x = brain_norm(x, width, false, 1e-6);
    return brain_add(x, brain_mul_plain(x, brain_model(name, 0, width)));
}

void brain_infer(void) {
    static const char *const names[layers][6] = {
        {"0.norm1", "0.qkv", "0.out", "0.norm2", "0.up", "0.down"},
        {"1.norm1", "1.qkv", "1.out", "1.norm2", "1.up", "1.down"},
    };
    int64_t angles[head_size / 2];
    double angle = 1;
    for (int i = 0; i < head_size / 2; i++) {
        angles[i] = brain_fixed(angle, 30);
        angle /= __builtin_sqrt(10); // 10000^(2 / head_size)
    }
    const brain_vector positions = brain_input("positions");
    const brain_vector frequencies = brain_constant(angles, head_size / 2, 30);

    const int64_t scale = brain_fixed(__builtin_sqrt(width), 30);
    const brain_vector table = brain_model("embedding", 0, vocabulary * width);
    brain_vector x = brain_embed(table, brain_input("tokens"));
    x = brain_mul_plain(x, brain_constant(&scale, 1, 30));
    for (int i = 0; i < layers; i++) {
        const char *const *name = names[i];
        const brain_vector qkv = linear(name[1], norm(name[0], x), queries + 2 * keys, width);
        const brain_vector q = brain_rotary(brain_slice(qkv, 0, queries), positions, frequencies);
        const brain_vector k = brain_rotary(brain_slice(qkv, queries, keys), positions, frequencies);
        const brain_vector v = brain_slice(qkv, queries + keys, keys);
        x = brain_add(x, linear(name[2], brain_attention(q, k, v, head_size, true), width, queries));

        const brain_vector up = linear(name[4], norm(name[3], x), 2 * hidden, width);
        const brain_vector gate = brain_activation(brain_slice(up, 0, hidden), BRAIN_GELU_TANH);
        const brain_vector gated = brain_mul(gate, brain_slice(up, hidden, hidden));
        x = brain_add(x, linear(name[5], gated, width, hidden));
    }
    x = norm("norm", brain_pool(x, BRAIN_POOL_LAST));
    brain_output("logits", linear("embedding", x, vocabulary, width));
}

void brain_decode(void) {}

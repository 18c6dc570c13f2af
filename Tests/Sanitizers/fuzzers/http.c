// A response over HTTP, whose body is consumed while it arrives.
#include "ReeveDriver/http.h"

#include "harness.h"

void fuzz(const uint8_t *, size_t size) {
  guard_buffers(1);
  struct http_stream stream = {0};
  http_send(&stream, input_socket(), "GET", "/", "", NULL);
  while (stream.is_open) {
    http_receive(&stream);
    require(stream.length + stream.undecoded <= size);
    use_bytes(stream.body, stream.length + stream.undecoded);
    http_consume(&stream, stream.length / 2);
  }
}

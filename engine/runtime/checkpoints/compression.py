"""Zstandard compression against an optional `base`: similar data, which decompression needs too.

The library is imported late, because most runs do not need it.
"""

LEVEL = 3  # higher levels take three times as long and save a few percent
MIN_WINDOW_BITS = 21  # the default of this level
MAX_WINDOW_BITS = 27  # a decompressor refuses larger windows by default


def compress(data: bytes, base: bytes | None) -> bytes:
    """Return `data` as a Zstandard frame."""
    from compression import zstd

    if not base:
        return zstd.compress(data, LEVEL)
    # By default, this level indexes only the last megabyte of `base`: eight bytes for each hash table entry.
    bits = min(max((len(base) + len(data)).bit_length(), MIN_WINDOW_BITS), MAX_WINDOW_BITS)
    options: dict[int, int] = {
        zstd.CompressionParameter.compression_level: LEVEL,
        zstd.CompressionParameter.window_log: bits,
        zstd.CompressionParameter.hash_log: bits - 4,
    }
    return zstd.compress(data, options=options, zstd_dict=zstd.ZstdDict(base, is_raw=True).as_prefix)


def decompress(frame: bytes, base: bytes | None) -> bytes:
    """Return the data of a frame that was compressed with the same `base`."""
    from compression import zstd

    return zstd.decompress(frame, zstd.ZstdDict(base, is_raw=True).as_prefix if base else None)

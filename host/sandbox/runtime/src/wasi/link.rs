//! Links all functions of WASI 0.2 to their implementations. Their results are recorded on the tape, except
//! for results that follow from the random seed or never change.
//!
//! This crate implements clocks, randomness, standard streams, exit and environment, because they are limited
//! or empty. wasmtime implements streams, files, sockets and HTTP, and the session's network gate checks each
//! connection. This crate also implements TLS and serial ports.

use wasmtime::component::{HasSelf, Linker};
use wasmtime_wasi::cli::WasiCliView as _;
use wasmtime_wasi::filesystem::WasiFilesystemView as _;
use wasmtime_wasi::p2::bindings as p2;
use wasmtime_wasi::sockets::WasiSocketsView as _;
use wasmtime_wasi_http::WasiHttpView as _;
use wasmtime_wasi_http::p2::bindings::http;

use super::{connect, cookies, datagrams, paths, serial};
use crate::guest::Guest;
use crate::linking::{Interface, Masked, async_functions, functions};

pub(crate) fn link(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    fn ours(guest: &mut Guest) -> &mut Guest {
        guest
    }
    p2::random::random::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    p2::random::insecure::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    p2::random::insecure_seed::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    p2::cli::exit::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    p2::cli::environment::add_to_linker::<Guest, HasSelf<Guest>>(linker, ours)?;
    [clocks, io, standard_streams, files, names, tcp, udp, requests].iter().try_for_each(|link| link(linker))
}

fn interface<'a>(linker: &'a mut Linker<Guest>, name: &str) -> wasmtime::Result<Interface<'a>> {
    Interface::new(linker, &format!("wasi:{name}@0.2.12"), |guest| &guest.tape)
}

fn clocks(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::clocks::monotonic_clock::Host as Monotonic;
    use p2::clocks::wall_clock::Host as Wall;

    let mut wall = interface(linker, "clocks/wall-clock")?;
    functions!(wall, "", Wall, |guest| guest, now(), resolution());
    let mut monotonic = interface(linker, "clocks/monotonic-clock")?;
    functions! { monotonic, "", Monotonic, |guest| guest,
        now(), resolution(), subscribe_instant(when), subscribe_duration(duration),
    }
    Ok(())
}

fn io(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::io::error::HostError;
    use p2::io::poll::{Host, HostPollable};
    use p2::io::streams::{HostInputStream, HostOutputStream};

    let mut error = interface(linker, "io/error")?;
    error.resource("error", |guest, this| HostError::drop(&mut guest.table, this))?;
    functions!(error, "[method]error.", HostError, |guest| &mut guest.table, to_debug_string(this));

    // `poll` needs no limit of its own. The limit on argument size bounds the list of pollables, and the
    // limit on resources bounds the number of futures created from that list.
    let mut poll = interface(linker, "io/poll")?;
    poll.resource("pollable", |guest, this| HostPollable::drop(&mut guest.table, this))?;
    async_functions!(poll, "", Host, |guest| &mut guest.table, poll(pollables));
    async_functions!(poll, "[method]pollable.", HostPollable, |guest| &mut guest.table, ready(this));
    poll.async_function(
        ("[method]pollable.", "block"),
        |()| (),
        |guest, (this,)| Box::pin(HostPollable::block(&mut guest.table, this)),
    )?;

    let mut streams = interface(linker, "io/streams")?;
    streams.async_resource("input-stream", |guest, this| {
        Box::pin(HostInputStream::drop(&mut guest.table, this))
    })?;
    functions! { streams, "[method]input-stream.", HostInputStream, |guest| &mut guest.table,
        read(this, length), skip(this, length), subscribe(this),
    }
    async_functions! { streams, "[method]input-stream.", HostInputStream, |guest| &mut guest.table,
        blocking_read(this, length), blocking_skip(this, length),
    }
    streams.async_resource("output-stream", |guest, this| {
        Box::pin(HostOutputStream::drop(&mut guest.table, this))
    })?;
    functions! { streams, "[method]output-stream.", HostOutputStream, |guest| &mut guest.table,
        check_write(this), write(this, bytes), flush(this), subscribe(this), write_zeroes(this, length),
        splice(this, source, length),
    }
    async_functions! { streams, "[method]output-stream.", HostOutputStream, |guest| &mut guest.table,
        blocking_write_and_flush(this, bytes), blocking_flush(this), blocking_write_zeroes_and_flush(this, length),
        blocking_splice(this, source, length),
    }
    Ok(())
}

fn standard_streams(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::cli::stderr::Host as Stderr;
    use p2::cli::stdin::Host as Stdin;
    use p2::cli::stdout::Host as Stdout;
    use p2::cli::terminal_input::HostTerminalInput;
    use p2::cli::terminal_output::HostTerminalOutput;
    use p2::cli::terminal_stderr::Host as TerminalStderr;
    use p2::cli::terminal_stdin::Host as TerminalStdin;
    use p2::cli::terminal_stdout::Host as TerminalStdout;

    let mut stdin = interface(linker, "cli/stdin")?;
    functions!(stdin, "", Stdin, |guest| guest, get_stdin());
    let mut stdout = interface(linker, "cli/stdout")?;
    functions!(stdout, "", Stdout, |guest| guest, get_stdout());
    let mut stderr = interface(linker, "cli/stderr")?;
    functions!(stderr, "", Stderr, |guest| guest, get_stderr());

    let mut input = interface(linker, "cli/terminal-input")?;
    input.resource("terminal-input", |guest, this| HostTerminalInput::drop(&mut guest.cli(), this))?;
    let mut output = interface(linker, "cli/terminal-output")?;
    output.resource("terminal-output", |guest, this| HostTerminalOutput::drop(&mut guest.cli(), this))?;
    let mut stdin = interface(linker, "cli/terminal-stdin")?;
    functions!(stdin, "", TerminalStdin, |guest| &mut guest.cli(), get_terminal_stdin());
    let mut stdout = interface(linker, "cli/terminal-stdout")?;
    functions!(stdout, "", TerminalStdout, |guest| &mut guest.cli(), get_terminal_stdout());
    let mut stderr = interface(linker, "cli/terminal-stderr")?;
    functions!(stderr, "", TerminalStderr, |guest| &mut guest.cli(), get_terminal_stderr());
    Ok(())
}

fn files(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::filesystem::preopens::Host as Preopens;
    use p2::filesystem::types::{Host, HostDescriptor, HostDirectoryEntryStream as Entries};

    let mut preopens = interface(linker, "filesystem/preopens")?;
    functions!(preopens, "", Preopens, |guest| guest, get_directories());

    let mut types = interface(linker, "filesystem/types")?;
    functions!(types, "", Host, |guest| &mut guest.filesystem(), filesystem_error_code(error));
    types.resource("descriptor", |guest, this| HostDescriptor::drop(&mut guest.filesystem(), this))?;
    functions! { types, "[method]descriptor.", HostDescriptor, |guest| &mut guest.filesystem(),
        read_via_stream(this, offset), write_via_stream(this, offset), append_via_stream(this),
    }
    async_functions! { types, "[method]descriptor.", HostDescriptor, |guest| &mut guest.filesystem(),
        advise(this, offset, length, advice), sync_data(this), get_flags(this), get_type(this), set_size(this, size),
        set_times(this, accessed, modified), read(this, length, offset), write(this, bytes, offset),
        read_directory(this), sync(this), stat(this), is_same_object(this, other), metadata_hash(this),
    }
    paths::link(&mut types)?;
    types.resource("directory-entry-stream", |guest, this| Entries::drop(&mut guest.filesystem(), this))?;
    async_functions! { types, "[method]directory-entry-stream.", Entries, |guest| &mut guest.filesystem(),
        read_directory_entry(this),
    }
    Ok(())
}

fn names(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::sockets::instance_network::Host as InstanceNetwork;
    use p2::sockets::ip_name_lookup::{Host, HostResolveAddressStream as Addresses};
    use p2::sockets::network::HostNetwork;

    let mut network = interface(linker, "sockets/network")?;
    network.resource("network", |guest, this| HostNetwork::drop(&mut guest.sockets(), this))?;
    let mut instance = interface(linker, "sockets/instance-network")?;
    functions!(instance, "", InstanceNetwork, |guest| &mut guest.sockets(), instance_network());

    let mut lookup = interface(linker, "sockets/ip-name-lookup")?;
    functions!(lookup, "", Host, |guest| guest, resolve_addresses(network, name));
    lookup.resource("resolve-address-stream", <Guest as Addresses>::drop)?;
    functions! { lookup, "[method]resolve-address-stream.", Addresses, |guest| guest,
        resolve_next_address(this), subscribe(this),
    }
    Ok(())
}

fn tcp(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::sockets::tcp::HostTcpSocket;
    use p2::sockets::tcp_create_socket::Host;

    let mut create = interface(linker, "sockets/tcp-create-socket")?;
    functions!(create, "", Host, |guest| guest, create_tcp_socket(family));

    let mut tcp = interface(linker, "sockets/tcp")?;
    tcp.resource("tcp-socket", |guest, this| HostTcpSocket::drop(&mut guest.sockets(), this))?;
    async_functions!(tcp, "[method]tcp-socket.", connect, |guest| guest, finish_connect(this));
    functions! { tcp, "[method]tcp-socket.", serial, |guest| guest,
        start_connect(this, network, address), local_address(this), remote_address(this), shutdown(this, how),
    }
    async_functions! { tcp, "[method]tcp-socket.", HostTcpSocket, |guest| &mut guest.sockets(),
        start_bind(this, network, address), start_listen(this),
    }
    functions! { tcp, "[method]tcp-socket.", HostTcpSocket, |guest| &mut guest.sockets(),
        finish_bind(this), finish_listen(this), accept(this), is_listening(this), address_family(this),
        set_listen_backlog_size(this, value), keep_alive_enabled(this), set_keep_alive_enabled(this, value),
        keep_alive_idle_time(this), set_keep_alive_idle_time(this, value), keep_alive_interval(this),
        set_keep_alive_interval(this, value), keep_alive_count(this), set_keep_alive_count(this, value),
        hop_limit(this), set_hop_limit(this, value), receive_buffer_size(this), set_receive_buffer_size(this, value),
        send_buffer_size(this), set_send_buffer_size(this, value), subscribe(this),
    }
    Ok(())
}

fn udp(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use p2::sockets::udp::{
        HostIncomingDatagramStream as Incoming, HostOutgoingDatagramStream as Outgoing, HostUdpSocket,
    };
    use p2::sockets::udp_create_socket::Host;

    let mut create = interface(linker, "sockets/udp-create-socket")?;
    async_functions!(create, "", Host, |guest| guest, create_udp_socket(family));

    let mut udp = interface(linker, "sockets/udp")?;
    udp.resource("udp-socket", |guest, this| HostUdpSocket::drop(&mut guest.sockets(), this))?;
    async_functions! { udp, "[method]udp-socket.", HostUdpSocket, |guest| &mut guest.sockets(),
        start_bind(this, network, address),
    }
    async_functions!(udp, "[method]udp-socket.", datagrams, |guest| guest, stream(this, address));
    functions! { udp, "[method]udp-socket.", HostUdpSocket, |guest| &mut guest.sockets(),
        finish_bind(this), local_address(this), remote_address(this), address_family(this), unicast_hop_limit(this),
        set_unicast_hop_limit(this, value), receive_buffer_size(this), set_receive_buffer_size(this, value),
        send_buffer_size(this), set_send_buffer_size(this, value), subscribe(this),
    }
    udp.resource("incoming-datagram-stream", |guest, this| Incoming::drop(&mut guest.sockets(), this))?;
    functions! { udp, "[method]incoming-datagram-stream.", datagrams, |guest| guest,
        receive(this, most), subscribe(this),
    }
    udp.async_resource("outgoing-datagram-stream", |guest, this| {
        Box::pin(async move { Outgoing::drop(&mut guest.sockets(), this).await })
    })?;
    functions! { udp, "[method]outgoing-datagram-stream.", Outgoing, |guest| &mut guest.sockets(),
        check_send(this), subscribe(this),
    }
    functions!(udp, "[method]outgoing-datagram-stream.", datagrams, |guest| guest, send(this, offered));
    Ok(())
}

fn requests(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use http::outgoing_handler::Host as Handler;
    use http::types::{
        Host, HostFields, HostIncomingRequest as Incoming, HostOutgoingBody as Body,
        HostOutgoingRequest as Outgoing, HostRequestOptions as Options,
    };

    let mut handler = interface(linker, "http/outgoing-handler")?;
    functions!(handler, "", Handler, |guest| &mut guest.http(), handle(request, options));

    let mut types = interface(linker, "http/types")?;
    functions!(types, "", Host, |guest| &mut guest.http(), http_error_code(error));
    types.resource("fields", |guest, this| HostFields::drop(&mut guest.http(), this))?;
    functions!(types, "[constructor]fields", HostFields, |guest| &mut guest.http(), new());
    functions!(types, "[static]fields.", HostFields, |guest| &mut guest.http(), from_list(entries));
    functions! { types, "[method]fields.", HostFields, |guest| &mut guest.http(),
        has(this, name), set(this, name, values), delete(this, name), append(this, name, value), clone(this),
    }
    types.masked_function(("[method]fields.", "get"), |guest, (this, name): (_, String)| {
        let values = HostFields::get(&mut guest.http(), this, name.clone())?;
        let recorded = values.iter().map(|value| cookies::recorded(&name, value)).collect();
        Ok(Masked { real: values, recorded })
    })?;
    types.masked_function(("[method]fields.", "entries"), |guest, (this,)| {
        let entries = HostFields::entries(&mut guest.http(), this)?;
        let recorded =
            entries.iter().map(|(name, value)| (name.clone(), cookies::recorded(name, value))).collect();
        Ok(Masked { real: entries, recorded })
    })?;
    types.resource("incoming-request", |guest, this| Incoming::drop(&mut guest.http(), this))?;
    functions! { types, "[method]incoming-request.", Incoming, |guest| &mut guest.http(),
        method(this), path_with_query(this), scheme(this), authority(this), headers(this), consume(this),
    }
    types.resource("outgoing-request", |guest, this| Outgoing::drop(&mut guest.http(), this))?;
    functions!(types, "[constructor]outgoing-request", Outgoing, |guest| &mut guest.http(), new(headers));
    functions! { types, "[method]outgoing-request.", Outgoing, |guest| &mut guest.http(),
        body(this), method(this), set_method(this, value), path_with_query(this), set_path_with_query(this, value),
        scheme(this), set_scheme(this, value), authority(this), set_authority(this, value), headers(this),
    }
    types.resource("request-options", |guest, this| Options::drop(&mut guest.http(), this))?;
    functions!(types, "[constructor]request-options", Options, |guest| &mut guest.http(), new());
    functions! { types, "[method]request-options.", Options, |guest| &mut guest.http(),
        connect_timeout(this), set_connect_timeout(this, value), first_byte_timeout(this),
        set_first_byte_timeout(this, value), between_bytes_timeout(this), set_between_bytes_timeout(this, value),
    }
    types.resource("outgoing-body", |guest, this| Body::drop(&mut guest.http(), this))?;
    functions!(types, "[method]outgoing-body.", Body, |guest| &mut guest.http(), write(this));
    functions!(types, "[static]outgoing-body.", Body, |guest| &mut guest.http(), finish(this, trailers));
    response_types(&mut types)
}

/// Links the part of `wasi:http/types` that deals with responses.
fn response_types(types: &mut Interface<'_>) -> wasmtime::Result<()> {
    use http::types::{
        HostFutureIncomingResponse as Awaited, HostFutureTrailers as Trailers, HostIncomingBody as Body,
        HostIncomingResponse as Incoming, HostOutgoingResponse as Outgoing, HostResponseOutparam as Outparam,
    };

    types.resource("future-incoming-response", |guest, this| Awaited::drop(&mut guest.http(), this))?;
    functions! { types, "[method]future-incoming-response.", Awaited, |guest| &mut guest.http(),
        subscribe(this), get(this),
    }
    types.resource("incoming-response", |guest, this| Incoming::drop(&mut guest.http(), this))?;
    functions! { types, "[method]incoming-response.", Incoming, |guest| &mut guest.http(),
        status(this), headers(this), consume(this),
    }
    types.resource("incoming-body", |guest, this| Body::drop(&mut guest.http(), this))?;
    functions!(types, "[method]incoming-body.", Body, |guest| &mut guest.http(), stream(this));
    functions!(types, "[static]incoming-body.", Body, |guest| &mut guest.http(), finish(this));
    types.resource("future-trailers", |guest, this| Trailers::drop(&mut guest.http(), this))?;
    functions!(
        types,
        "[method]future-trailers.",
        Trailers,
        |guest| &mut guest.http(),
        subscribe(this),
        get(this)
    );
    types.resource("outgoing-response", |guest, this| Outgoing::drop(&mut guest.http(), this))?;
    functions!(types, "[constructor]outgoing-response", Outgoing, |guest| &mut guest.http(), new(headers));
    functions! { types, "[method]outgoing-response.", Outgoing, |guest| &mut guest.http(),
        status_code(this), set_status_code(this, value), headers(this), body(this),
    }
    types.resource("response-outparam", |guest, this| Outparam::drop(&mut guest.http(), this))?;
    types.function(
        ("[static]response-outparam.", "set"),
        |()| (),
        |guest, (this, response)| Outparam::set(&mut guest.http(), this, response),
    )
}

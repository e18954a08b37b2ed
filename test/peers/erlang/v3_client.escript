#!/usr/bin/env escript
%% Checks a server with eetcd, which decodes one message for each DATA frame. Usage: v3_client.escript PORT
-mode(compile).

main([Port]) ->
    logger:set_primary_config(level, error),
    {ok, _} = application:ensure_all_started(eetcd),
    {ok, _} = eetcd:open(etcd, ["127.0.0.1:" ++ Port]),
    check("put, get and a failed get", fun keys/0),
    check("a value that spans frames", fun large_value/0),
    check("three watches on one stream receive every event", fun watches/0),
    check("a lease is renewed and revoked", fun leases/0),
    check("a candidate learns that it has won", fun campaign/0),
    check("an observer sees the last of many proclamations", fun observe/0).

%% Each check has its own process, and so its own mailbox.
check(Name, Check) ->
    {Pid, Monitor} = spawn_monitor(Check),
    timer:exit_after(15000, Pid, timeout),
    receive
        {'DOWN', Monitor, _, _, normal} -> io:format("ok ~s~n", [Name]);
        {'DOWN', Monitor, _, _, Reason} -> io:format("FAILED ~s: ~0p~n", [Name, Reason])
    end.

next() -> receive Message -> Message end.

key(Key) -> eetcd_kv:with_key(eetcd_kv:new(etcd), Key).

lease() ->
    {ok, #{'ID' := Id}} = eetcd_lease:grant(etcd, 600),
    Id.

keys() ->
    {ok, _} = eetcd_kv:put(etcd, "key", "value"),
    {ok, #{kvs := [#{value := <<"value">>}]}} = eetcd_kv:get(etcd, "key"),
    {error, {grpc_error, #{'grpc-status' := 11}}} = eetcd_kv:get(eetcd_kv:with_rev(key("key"), 1000000)).

large_value() ->
    Value = binary:copy(<<"v">>, 300000),
    {ok, _} = eetcd_kv:put(etcd, "large", Value),
    {ok, #{kvs := [#{value := Value}]}} = eetcd_kv:get(etcd, "large").

watches() ->
    Add = fun(Key, Stream) ->
        {ok, Next, _} = eetcd_watch:watch(etcd, eetcd_watch:with_key(eetcd_watch:new(), Key), Stream, 10000),
        Next
    end,
    Stream = lists:foldl(Add, undefined, ["a", "a", "b"]),
    Puts = [eetcd_op:put(#{key => Key, value => "v"}) || Key <- ["a", "b"]],
    [{ok, _} = eetcd_kv:txn(etcd, [], Puts, []) || _ <- lists:seq(1, 10)],
    events(Stream, 30).

events(_, 0) -> ok;
events(Stream, Left) ->
    case eetcd_watch:watch_stream(Stream, next()) of
        {ok, Next, #{events := Events}} -> events(Next, Left - length(Events));
        {more, Next} -> events(Next, Left)
    end.

leases() ->
    Id = lease(),
    {ok, #{'TTL' := 600}} = eetcd_lease:keep_alive_once(etcd, Id),
    {ok, _} = eetcd_lease:revoke(etcd, Id).

%% eetcd does not end the stream of this request.
campaign() ->
    {ok, #{leader := First}} = eetcd_election:campaign(etcd, "election", lease(), "first"),
    Lease = lease(),
    {ok, Campaign} = eetcd_election:campaign_request(etcd, "election", Lease, "second"),
    {ok, _} = eetcd_election:resign(etcd, First),
    #{lease := Lease} = victory(Campaign).

victory(Campaign) ->
    case eetcd_election:campaign_response(Campaign, next()) of
        {ok, #{campaign := #{} = Leader}} -> Leader;
        {ok, Next} -> victory(Next);
        unknown -> victory(Campaign)
    end.

observe() ->
    {ok, #{leader := Leader}} = eetcd_election:campaign(etcd, "observed", lease(), "first"),
    {ok, Observation} = eetcd_election:observe(etcd, "observed", 10000),
    Calls = [spawn_monitor(eetcd_election, proclaim, [etcd, Leader, "next"]) || _ <- lists:seq(1, 20)],
    [receive {'DOWN', Monitor, _, _, _} -> ok end || {_, Monitor} <- Calls],
    {ok, _} = eetcd_election:proclaim(etcd, Leader, "last"),
    last_value(Observation).

last_value(#{leader := #{value := <<"last">>}}) -> ok;
last_value(Observation) ->
    {ok, Next} = eetcd_election:observe_stream(Observation, next()),
    last_value(Next).
